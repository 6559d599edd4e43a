#include "spi/producer_cache.hpp"

#include "rt/run_all.hpp"
#include "rt/wait_list.hpp"
#include "spi/route_graph.hpp"
#include "spi/trace/places.hpp"

namespace drom {

struct ProducerCache::Entry {
  std::string uri;
  DynamicTarget target;
  enum class State : uint8_t { closed, opening, open } state = State::closed;
  WaitList opened;

  Producer* producer() const { return target.producer ? target.producer.get() : target.known; }
};

ProducerCache::ProducerCache(BuildContext& context, UriAuthor author, size_t size, SendWay chosen)
    : context_(context),
      probe_(Places::of(context).computed_send()),
      way_(Deliveries::add_way(context, chosen)),
      author_(author),
      size_(size) {
  RouteGraph::add_call(context, {RouteGraph::Call::Kind::computed});
}

async<Result<ProducerLease>> ProducerCache::get(const std::string& uri) {
  const auto found = by_uri_.find(uri);
  if (found != by_uri_.end()) {
    entries_.splice(entries_.begin(), entries_, found->second);
  } else {
    Places& places = Places::of(context_);
    places.computing = probe_;
    places.computing_way = way_;
    Result<DynamicTarget> target = context_.dynamic_target(uri, author_);
    places.computing = nullptr;
    if (!target) co_return std::move(target.error());
    auto made = std::make_shared<Entry>();
    made->uri = uri;
    made->target = std::move(*target);
    if (!made->target.producer) made->state = Entry::State::open;
    entries_.push_front(std::move(made));
    by_uri_.emplace(entries_.front()->uri, entries_.begin());
  }
  const std::shared_ptr<Entry> entry = entries_.front();
  Result<void> opened = co_await open(*entry);
  if (!opened) co_return std::move(opened.error());
  co_await shrink();
  co_return ProducerLease(entry, entry->producer());
}

async<Result<void>> ProducerCache::open(Entry& entry) {
  while (entry.state == Entry::State::opening)
    co_await entry.opened.wait(context_.clock(), milliseconds::max());
  if (entry.state == Entry::State::open) co_return Result<void>();
  struct Done {  // also when the exchange is cancelled
    Entry& entry;
    Entry::State state = Entry::State::closed;
    ~Done() {
      entry.state = state;
      entry.opened.ring_all();
    }
  };
  Done done{entry};
  entry.state = Entry::State::opening;
  Result<void> opened = co_await entry.target.producer->open();
  done.state = Entry::State::open;
  if (opened || !opened.error().retryable()) co_return opened;
  context_.log().warn("drom",
                      "cannot open " + entry.target.uri + " yet: " + opened.error().message());
  co_return Result<void>();  // connects on use
}

async<> ProducerCache::shrink() {
  for (auto at = entries_.end(); entries_.size() > size_ && at != entries_.begin();) {
    --at;
    if (at->use_count() > 1) continue;
    const std::shared_ptr<Entry> old = *at;
    by_uri_.erase(old->uri);
    entries_.erase(at);
    if (old->target.producer && old->state == Entry::State::open)
      co_await old->target.producer->close();
    at = entries_.end();  // the list can change during the wait
  }
}

async<> ProducerCache::close() {
  by_uri_.clear();
  const Entries all = std::move(entries_);
  entries_.clear();
  std::vector<async<>> closing;  // in parallel: each may wait for its server
  for (const std::shared_ptr<Entry>& entry : all)
    if (entry->target.producer && entry->state == Entry::State::open)
      closing.push_back(entry->target.producer->close());
  co_await run_all(std::move(closing));
}

}  // namespace drom
