#include "credentials/login_record.hpp"

#include <algorithm>
#include <utility>

namespace drom::credentials {
namespace {

// After this time one connection goes first again, or a pool would send an expired password with
// all of its connections at once.
constexpr milliseconds kTrusted(1000);
// A leader without a verdict after this time is replaced.
constexpr milliseconds kLeadMax(30'000);
constexpr size_t kObjectsMax = 256;
// Other requests that are tried in a pause: the first one of a right secret, the first one, a later one.
constexpr int kOthersIfRight = 10;
constexpr int kOthersAtFirst = 2;
constexpr int kOthersLater = 1;

}  // namespace

LoginRecord::Answer LoginRecord::ask(const std::string& object, milliseconds wait_max,
                                     SteadyTime now) {
  const Answer out = decide(object, wait_max, now);
  if (out == Answer::go || out == Answer::lead) ++under_way_;
  return out;
}

LoginRecord::Answer LoginRecord::decide(const std::string& object, milliseconds wait_max,
                                        SteadyTime now) {
  const bool has_leader = leading_ && now < led_from_ + kLeadMax;
  if (refusals_ == 0) {
    if (now < trusted_until_) return Answer::go;
    if (has_leader) return now < led_from_ + wait_max ? Answer::wait : Answer::go;
  } else if (now < until_) {
    if (object.empty() || refused_objects_.contains(object)) return Answer::hold;
    if (other_objects_left_ == 0)
      return under_way_ > 0 && wait_max.count() > 0 ? Answer::wait : Answer::hold;
    --other_objects_left_;
    return Answer::go;
  } else if (has_leader) {
    return now < led_from_ + wait_max ? Answer::wait : Answer::hold;
  }
  leading_ = true;
  led_from_ = now;
  return Answer::lead;
}

// Requests must not queue behind a slow one after each idle second.
void LoginRecord::trust(const std::string& object, SteadyTime now) {
  trusted_until_ = object.empty() ? now + kTrusted : SteadyTime::max();
}

void LoginRecord::accepted(const std::string& object, SteadyTime now) {
  const int64_t others = under_way_ - 1;
  *this = LoginRecord();
  under_way_ = others;
  was_right_ = !object.empty();
  trust(object, now);
}

bool LoginRecord::refused(const std::string& object, bool led, std::span<const milliseconds> pauses,
                          SteadyTime now) {
  if (led) leading_ = false;
  --under_way_;
  if (was_right_ && !object.empty() && !std::exchange(excused_, true)) return false;
  if (refused_objects_.size() == kObjectsMax) refused_objects_.clear();
  refused_objects_.insert(object);
  // Attempts that were under way together begin one pause.
  if (++refusals_ > 1 && !led) return false;
  if (now < until_) return false;
  until_ = now + pauses[std::min(pauses_, pauses.size() - 1)];
  other_objects_left_ = ++pauses_ == 1 ? kOthersAtFirst : kOthersLater;
  if (std::exchange(was_right_, false)) other_objects_left_ = kOthersIfRight;
  return true;
}

// In an outage the others need not queue.
void LoginRecord::no_verdict(const std::string& object, bool led, SteadyTime now) {
  if (led) leading_ = false;
  --under_way_;
  if (refusals_ == 0) trust(object, now);
}

milliseconds LoginRecord::pause_left(SteadyTime now) const {
  return now < until_ ? std::chrono::ceil<milliseconds>(until_ - now) : milliseconds(0);
}

}  // namespace drom::credentials
