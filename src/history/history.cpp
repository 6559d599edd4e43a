#include "history/history.hpp"

namespace drom::history {

void prepare(Engine&) {}
bool is_on(Engine&) { return false; }
async<Result<Found>> find(sql::Database&, Search) { co_return Found{}; }

}  // namespace drom::history
