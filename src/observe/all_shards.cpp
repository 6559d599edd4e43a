#include "observe/all_shards.hpp"

#include "spi/placement.hpp"

namespace drom {
namespace {

struct ShardSum {
  // The nth check of one name on a shard is the nth of that name on the others.
  void add(const Counters& shard, const SampleBoard& board) {
    counters.add(shard);
    samples.merge(board.read());
    std::map<std::string, size_t> seen;
    for (const auto& [owner, source] : board.sources()) {
      if (!source.why_not_ready) continue;
      const auto key = std::pair(source.health_name, ++seen[source.health_name]);
      const auto [place, is_new] = places.try_emplace(key, checks.size());
      if (is_new) checks.emplace_back(source.health_name, "");
      std::string& why = checks[place->second].second;
      if (why.empty()) why = source.why_not_ready();
    }
  }

  Counters counters;
  Samples samples = {};
  std::vector<std::pair<std::string, std::string>> checks = {};  // name, why not ready
  std::map<std::pair<std::string, size_t>, size_t> places = {};
};

async<> add_shard(std::shared_ptr<ShardSum> sum, const Counters* counters,
                  const SampleBoard* board) {
  sum->add(*counters, *board);
  co_return;
}

std::shared_ptr<const AllShards> as_one_shard(const std::shared_ptr<ShardSum>& sum) {
  const auto out = std::make_shared<AllShards>();
  out->counters = std::move(sum->counters);
  out->board.add(sum.get(),
                 {.read = [sum](Samples& page, const Labels&, int) { page.merge(sum->samples); }});
  for (const auto& check : sum->checks)
    out->board.add(&check, {.read = [](Samples&, const Labels&, int) {},
                            .health_name = check.first,
                            .why_not_ready = [why = check.second] { return why; }});
  return out;
}

}  // namespace

std::vector<BuildContext*> shard_contexts(BuildContext& home) {
  std::vector<BuildContext*> out = OtherShards::of(home).contexts;
  out.insert(out.begin(), &home);
  return out;
}

async<std::shared_ptr<const AllShards>> read_all_shards(BuildContext& home) {
  const Seat& seat = Placement::of(home).seat();
  const auto sum = std::make_shared<ShardSum>(ShardSum{Counters::of(home)});
  sum->add(Counters(), SampleBoard::of(home));
  size_t shard = 0;
  for (const auto& other : OtherShards::of(home).all) {
    ++shard;
    const std::function<async<>()> add = [sum, other] {
      return add_shard(sum, other.first, other.second);
    };
    async<> work = seat.crew->running() ? seat.visit(shard, home.clock(), add) : add();
    co_await std::move(work);
  }
  co_return as_one_shard(sum);
}

}  // namespace drom
