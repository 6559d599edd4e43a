#include "eip/steps/poll/polled_sources.hpp"

#include "rt/run_all.hpp"
#include "spi/capabilities.hpp"

namespace drom {
namespace {

constexpr milliseconds kStopLimit{1000};

}  // namespace

PolledSources& PolledSources::of(BuildContext& context) {
  return context.shared<PolledSources>([&] {
    auto made = std::make_shared<PolledSources>(context);
    context.on_stop("polled sources", [sources = made.get()] { return sources->close(); });
    return made;
  });
}

PolledSources::Found PolledSources::make(std::shared_ptr<Endpoint> endpoint) {
  Result<std::unique_ptr<Consumer>> consumer = std::unique_ptr<Consumer>();
  if (!interface_of<OnDemand>(*endpoint)) consumer = endpoint->make_consumer();
  if (!consumer)
    return Error(ErrorKind::config, "cannot poll " + endpoint->uri() + ": " + consumer.error().what,
                 "poll a queue, a folder or a table; to call a service or a route, use enrich");
  return std::make_shared<PolledSource>(std::move(endpoint), std::move(*consumer), context_);
}

// The steps own a fixed source, so that it is destroyed before its endpoint.
PolledSources::Found PolledSources::fixed(Endpoint& endpoint) {
  if (std::shared_ptr<PolledSource> known = fixed_[&endpoint].lock()) return known;
  Found made = make(std::shared_ptr<Endpoint>(std::shared_ptr<void>(), &endpoint));
  if (made) fixed_[&endpoint] = *made;
  return made;
}

async<PolledSources::Found> PolledSources::computed(std::string uri, UriAuthor author,
                                                    size_t kept_max) {
  while (computed_.size() > kept_max) {
    const std::shared_ptr<PolledSource> old = take_oldest_idle();
    if (!old) break;
    co_await old->close();
  }
  const std::pair key(author, std::move(uri));
  auto found = computed_.find(key);
  if (found == computed_.end()) {
    Result<std::unique_ptr<Endpoint>> endpoint =
        RunServices::of(context_).make_endpoint(key.second, author);
    if (!endpoint) co_return std::move(endpoint.error());
    Found made = make(std::move(*endpoint));
    if (!made) co_return made;
    found = computed_.emplace(key, Entry{std::move(*made)}).first;
  }
  found->second.used = ++uses_;
  co_return found->second.source;
}

std::shared_ptr<PolledSource> PolledSources::take_oldest_idle() {
  auto oldest = computed_.end();
  for (auto at = computed_.begin(); at != computed_.end(); ++at)
    if (at->second.source.use_count() == 1 && at->second.source->idle() &&
        (oldest == computed_.end() || at->second.used < oldest->second.used))
      oldest = at;
  if (oldest == computed_.end()) return nullptr;
  return computed_.extract(oldest).mapped().source;
}

async<> PolledSources::close() {
  const auto computed = std::exchange(computed_, {});
  std::vector<async<>> closing;
  for (const auto& entry : computed) closing.push_back(entry.second.source->close());
  for (const auto& entry : fixed_)
    if (const auto source = entry.second.lock()) closing.push_back(source->close());
  co_await run_all(std::move(closing));
  tasks.cancel();
  co_await tasks.wait(kStopLimit);
}

}  // namespace drom
