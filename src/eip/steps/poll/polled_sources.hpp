// The polled sources of one engine by URI. They are closed with the engine. Event loop thread only.
#pragma once

#include "eip/steps/poll/polled_source.hpp"
#include "rt/task_group.hpp"

namespace drom {

class PolledSources {
 public:
  using Found = Result<std::shared_ptr<PolledSource>>;

  // The first call must come at load time.
  static PolledSources& of(BuildContext& context);
  explicit PolledSources(BuildContext& context)
      : tasks(context.io(), context.clock(), context.log()), context_(context) {}

  // The source of an endpoint that the engine owns. Load time.
  Found fixed(Endpoint& endpoint);
  // Closes the least recently used idle sources beyond `kept_max`.
  async<Found> computed(std::string uri, UriAuthor author, size_t kept_max);

  TaskGroup tasks;

 private:
  struct Entry {
    std::shared_ptr<PolledSource> source;
    uint64_t used = 0;
  };

  Found make(std::shared_ptr<Endpoint> endpoint);
  std::shared_ptr<PolledSource> take_oldest_idle();
  async<> close();

  BuildContext& context_;
  std::map<Endpoint*, std::weak_ptr<PolledSource>> fixed_;
  std::map<std::pair<UriAuthor, std::string>, Entry> computed_;
  uint64_t uses_ = 0;
};

}  // namespace drom
