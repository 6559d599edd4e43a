#include "credentials/source.hpp"

#include <algorithm>

#include "rt/lane.hpp"
#include "rt/task_group.hpp"

namespace drom::credentials {
namespace {

constexpr milliseconds kFailureHold(1000);
// A credential is not handed out this close to its expiry, or in the last fifth of its life.
constexpr milliseconds kExpiryMargin(30'000);
// What is kept for a shorter time is not refreshed ahead.
constexpr milliseconds kAheadMin(1000);
constexpr milliseconds kKeepMax = std::chrono::hours(24 * 365);
// The pause between two replacements grows while the server refuses fresh credentials too.
constexpr milliseconds kRefusalPauseMin(1000);
constexpr milliseconds kRefusalPauseMax(10'000);

// Owns what a suspended fetch must not own: its task and its thread.
struct Workers {
  explicit Workers(BuildContext& context) : tasks(context.io(), context.clock(), context.log()) {}

  static Workers& of(BuildContext& context) {
    return context.shared<Workers>([&] {
      auto made = std::make_shared<Workers>(context);
      context.on_stop("credentials", [&tasks = made->tasks] {
        return tasks.stop(milliseconds(0), milliseconds::max());
      });
      return made;
    });
  }

  TaskGroup tasks;
  std::map<std::string, Lane> lanes;
  size_t unshared = 0;
};

}  // namespace

Source::Source(std::string name, std::shared_ptr<Provider> provider, BuildContext& context)
    : name_(std::move(name)),
      provider_(std::move(provider)),
      clock_(context.clock()),
      log_(context.log()),
      tasks_(Workers::of(context).tasks) {}

async<Result<Credential>> Source::get(Target target, milliseconds budget) {
  return ask(std::move(target), budget, Ask::valid);
}

async<Result<Credential>> Source::renew(Target target, milliseconds budget) {
  return ask(std::move(target), budget, Ask::renewed);
}

async<Result<Credential>> Source::ask(Target target, milliseconds budget, Ask wanted) {
  const std::shared_ptr<Source> self = shared_from_this();
  Slot& slot = slots_[provider_->cache_key(target)];
  const SteadyTime now = clock_.steady();
  const bool valid = slot.value && !slot.refused && now < slot.valid_until;
  if (valid && now < slot.renew_from) co_return *slot.value;
  if (!slot.fetching && !(slot.failure && now < slot.failed_until)) {
    slot.fetching = true;
    tasks_.spawn(name_, fetch(self, slot, std::move(target)));
  }
  if (valid && wanted == Ask::valid) co_return *slot.value;
  if (slot.fetching) {
    const bool ended = co_await slot.fetched.wait(clock_, budget);
    if (!ended)
      co_return after_failure(
          slot, Error(ErrorKind::not_connected, name_ + ": no answer within " + to_string(budget)),
          wanted);
  }
  if (slot.failure) co_return after_failure(slot, *slot.failure, wanted);
  co_return *slot.value;
}

// The last credential is better than none, unless it is known not to work.
Result<Credential> Source::after_failure(const Slot& slot, Error error, Ask wanted) const {
  if (!slot.value || slot.refused || wanted == Ask::renewed) return error;
  if (slot.value->expires && *slot.value->expires <= clock_.wall()) return error;
  return *slot.value;
}

async<> Source::fetch(std::shared_ptr<Source> self, Slot& slot, Target target) {
  std::optional<Result<Credential>> fetched;
  try {
    fetched = co_await self->provider_->fetch(std::move(target));
  } catch (...) {  // cancelled; the waiters must not hang
    slot.fetching = false;
    slot.failure = Error(ErrorKind::not_connected, self->name_ + ": the fetch was stopped");
    slot.fetched.ring_all();
    throw;
  }
  if (*fetched) {
    if (slot.failure && slot.value) self->log_.info("credentials", self->name_ + ": read again");
    self->store(slot, std::move(**fetched));
  } else {
    self->fail(slot, std::move(fetched->error()));
  }
  slot.fetching = false;
  slot.fetched.ring_all();
}

void Source::store(Slot& slot, Credential credential) {
  milliseconds keep = kKeepMax;
  if (credential.keep) {
    keep = *credential.keep;
  } else if (credential.expires) {
    const auto life = std::chrono::floor<milliseconds>(*credential.expires - clock_.wall());
    // Clocks differ, so the server decides about one that seems to have expired.
    keep = life.count() > 0 ? life - std::min(kExpiryMargin, life / 5) : kFailureHold;
  }
  keep = std::min(keep, kKeepMax);
  const milliseconds fresh = keep < kAheadMin ? keep : keep * 3 / 4;
  slot.valid_until = clock_.steady() + keep;
  slot.renew_from = clock_.steady() + fresh;
  if (credential.expires) credential.renew_at = clock_.wall() + fresh;
  slot.value = std::move(credential);
  slot.refused = false;
  slot.failure.reset();
}

void Source::fail(Slot& slot, Error error) {
  error.what = name_ + ": " + error.what;
  if (error.kind != ErrorKind::denied) {
    error.kind = ErrorKind::not_connected;
    error.retry_after = std::max(error.retry_after.value_or(kFailureHold), kFailureHold);
  }
  // Callers do not see this error while they get the last credential.
  if (slot.value && !slot.failure) log_.warn("credentials", error.message());
  slot.failure = std::move(error);
  slot.failed_until = clock_.steady() + kFailureHold;
}

bool Source::refused(const Target& target, const Credential& credential) {
  Slot& slot = slots_[provider_->cache_key(target)];
  if (!slot.value || slot.refused || slot.value->secret != credential.secret) return true;
  const SteadyTime now = clock_.steady();
  const bool again = slot.refusal_pause.count() > 0 && now < slot.refused_at + 3 * kRefusalPauseMax;
  if (again && now < slot.refused_at + slot.refusal_pause) return now >= slot.valid_until;
  slot.refusal_pause =
      again ? std::min(slot.refusal_pause * 2, kRefusalPauseMax) : kRefusalPauseMin;
  slot.refused_at = now;
  slot.refused = true;
  return true;
}

void Source::put(const Target& target, Credential credential) {
  store(slots_[provider_->cache_key(target)], std::move(credential));
}

std::function<Lane&()> make_lane(BuildContext& context, std::string key) {
  Workers& workers = Workers::of(context);
  if (key.empty()) key = std::to_string(++workers.unshared);
  return [&workers, &io = context.io(), key = std::move(key)]() -> Lane& {
    return workers.lanes.try_emplace(key, io, "credentials").first->second;
  };
}

void add_bean_options(ConfigSpec& spec) {
  spec.options.push_back(
      {.name = "allowWithoutTls",
       .type = OptionType::boolean,
       .doc = "Lets its secrets go to another machine over a connection without TLS.",
       .fallback = "false"});
}

void bind_provider(const std::string& name, std::shared_ptr<Provider> provider,
                   const Config& config, BuildContext& context) {
  Bean bean;
  bean.without_tls = !provider->gives_keys() && config.flag("allowWithoutTls");
  bean.source =
      std::make_shared<Source>("credentials '" + name + "'", std::move(provider), context);
  context.registry().bind(name, std::make_shared<Bean>(std::move(bean)));
}

}  // namespace drom::credentials
