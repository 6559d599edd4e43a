#include "admin/timeline.hpp"

namespace drom::admin {

async<Timeline> read_timeline(work::WorkBoard::Stores, std::vector<sql::Database*>, history::Search,
                              bool, WallTime) {
  co_return Timeline{};
}

}  // namespace drom::admin
