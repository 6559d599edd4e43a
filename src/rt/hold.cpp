#include "rt/hold.hpp"
#include "rt/completions.hpp"

#include <algorithm>

namespace drom {
namespace {

// A step that feeds itself would otherwise build a chain without end.
constexpr int kDepthMax = 16;

}  // namespace

void AckHold::add(const std::shared_ptr<AckHold>& member) {
  if (!member || !member->claimed() || member->depth_ >= kDepthMax) {
    acknowledged_ = true;
    return;
  }
  ++member->joins_;
  if (!members_.empty() && members_.back() == member) return;  // parts of one split
  members_.push_back(member);
  depth_ = std::max(depth_, member->depth_ + 1);
  ++member->claims_;
  if (moving_ > 0) member->move(1);
}

void AckHold::release() {
  if (--claims_ > 0) return;
  if (source_) source_->ended(number_);
  for (const auto& member : std::exchange(members_, {})) member->release();
}

void AckHold::fail(const std::shared_ptr<const Error>& error) {
  if (error_) return;
  error_ = error;
  if (on_failure_) on_failure_();
  if (source_) source_->ended(number_);
  for (const auto& member : members_) member->fail(error);
}

void AckHold::move(int delta) {
  const bool before = moving_ > 0;
  moving_ += delta;
  if (before == (moving_ > 0)) return;
  if (source_) source_->moved(delta);
  for (const auto& member : members_) member->move(delta);
}

void AckHold::settle(bool acknowledged) {
  if (moving_ > 0) source_->moved(-1);
  source_ = nullptr;
  acknowledged_ = acknowledged;
}

void AckHold::on_failure(std::function<void()> callback) {
  if (error_) return callback();
  on_failure_ = std::move(callback);
}

bool AckHold::on_settle(Sequel sequel) {
  if (has_members()) return members_.front()->on_settle(std::move(sequel));
  if (settled_ || !source_) return false;
  sequels_.push_back(std::move(sequel));
  return true;
}

bool AckHold::stale() const { return error_ || std::ranges::any_of(members_, &AckHold::stale); }

bool AckHold::returnable() const {
  return !acknowledged_ && std::ranges::all_of(members_, &AckHold::returnable);
}

bool AckHold::from(const HoldSource* source) const {
  return !source || source == source_ ||
         std::ranges::any_of(members_, [&](const auto& member) { return member->from(source); });
}

std::optional<GroupClaim> GroupClaim::of_copy(const Exchange& exchange) {
  const std::shared_ptr<AckHold> own = attached<AckHold>(exchange);
  const bool is_held = own && own->claimed();
  std::optional<GroupClaim> out;
  if (!Completions::holds(exchange).empty()) {
    out.emplace();
    if (is_held) out->hold->add(own);
    for (const std::shared_ptr<AckHold>& taken : Completions::holds(exchange))
      out->hold->add(taken);
  } else if (is_held) {
    // Without a further level, since a route can send to its own queue any number of times.
    own->claim();
    out = GroupClaim{own};
  }
  if (out) out->set_moving();
  return out;
}

void GroupClaim::add(const Exchange& exchange) const {
  hold->add(attached<AckHold>(exchange));
  for (const std::shared_ptr<AckHold>& taken : Completions::holds(exchange)) hold->add(taken);
}

void GroupClaim::end(const std::shared_ptr<const Error>& error) const {
  if (error) hold->fail(error);
  if (moving) hold->move(-1);
  hold->release();
}

std::shared_ptr<const Error> returned_error() {
  return std::make_shared<const Error>(ErrorKind::cancelled,
                                       "the message returns to its source with its group");
}

}  // namespace drom
