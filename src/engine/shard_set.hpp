// The shards of an engine beside the home shard: builds them, and takes them through the start and
// the stop. Without any, each function does only the home shard's part. Home thread only.
#pragma once

#include "engine/engine_shard.hpp"

namespace drom {

class ShardSet {
 public:
  static constexpr size_t kThreadsMax = 256;  // an exchange id has 8 bits for its shard

  explicit ShardSet(EngineShard& home);
  ~ShardSet();
  ShardSet(const ShardSet&) = delete;
  ShardSet& operator=(const ShardSet&) = delete;

  // Before anything is built.
  void begin();
  // Decides on the placement once the home shard has built its routes.
  void place();
  // Builds the other shards. `spec` is prepared.
  void build(const ContextSpec& spec);
  const std::vector<RoutePlacement>& placement() const { return placement_; }

  // `on_running` is called when the sources of all shards are open, or have logged why not.
  async<Result<void>> start(std::function<void()> on_running);
  void ask_stop() const;  // rings `stop_asked` everywhere
  async<std::string> in_flight();
  void limit_intake(int64_t messages);  // before the start
  async<RunProgress> progress(uint64_t question);
  RunProgress final_progress() const;  // after stop()
  async<> stop();
  bool abandoned() const;
  bool has_tasks() const;

 private:
  using Work = std::function<async<>(EngineShard&)>;
  std::vector<async<>> visit_others(const Work& work) const;
  async<Result<void>> on_others(async<Result<void>> (*work)(EngineShard&));
  void connect(EngineShard& other);
  void count_running();

  EngineShard& home_;
  size_t threads_;
  std::shared_ptr<const Placement::Plan> plan_;
  std::vector<RoutePlacement> placement_;
  std::vector<std::unique_ptr<EngineShard>> others_;
  std::function<void()> on_running_;
  size_t not_running_ = 0;
  std::shared_ptr<std::atomic<int64_t>> intake_;
};

}  // namespace drom
