// The counters, metrics and readiness of all shards as those of one. Home thread only.
#pragma once

#include "observe/counters.hpp"
#include "observe/samples.hpp"

namespace drom {

// Filled by the engine. Each entry is read on its own shard.
struct OtherShards {
  static OtherShards& of(Lifetime& engine) {
    return engine.shared<OtherShards>(std::make_shared<OtherShards>);
  }
  std::vector<std::pair<const Counters*, const SampleBoard*>> all;  // from shard 1 on
  std::vector<BuildContext*> contexts;
};

// That of each shard, by its number. Once the engine has started, use each on its own shard only.
std::vector<BuildContext*> shard_contexts(BuildContext& home);

struct AllShards {
  Counters counters;
  SampleBoard board;
};

// Waits for each shard, so an answer also shows that all event loops turn.
async<std::shared_ptr<const AllShards>> read_all_shards(BuildContext& home);

}  // namespace drom
