#include "rt/hold.hpp"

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

void AckHold::on_return(Undo undo) {
  if (has_members()) return members_.front()->on_return(std::move(undo));
  undos_.push_back(std::move(undo));
}

bool AckHold::stale() const { return error_ || std::ranges::any_of(members_, &AckHold::stale); }

bool AckHold::returnable() const {
  return !acknowledged_ && std::ranges::all_of(members_, &AckHold::returnable);
}

bool AckHold::from(const HoldSource* source) const {
  return !source || source == source_ ||
         std::ranges::any_of(members_, [&](const auto& member) { return member->from(source); });
}

std::shared_ptr<const Error> returned_error() {
  return std::make_shared<const Error>(ErrorKind::cancelled,
                                       "the message returns to its source with its group");
}

}  // namespace drom
