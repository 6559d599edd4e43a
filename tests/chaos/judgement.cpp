#include "chaos/judgement.hpp"

#include <algorithm>
#include <filesystem>
#include <map>

#include "chaos/fault_log.hpp"
#include "chaos/sink.hpp"

namespace drom::chaos {
namespace {

double seconds_at(const std::vector<int64_t>& sorted, double share) {
  if (sorted.empty()) return 0;
  const auto at = static_cast<size_t>(share * static_cast<double>(sorted.size() - 1));
  return static_cast<double>(sorted[at]) / 1e9;
}

// Recovery after the kills, latency from the writer's answer to the sink.
void measure(const History& history, const std::vector<int64_t>& kills_ns, CampaignReport& report) {
  std::map<std::string, int64_t> first;
  for (const Delivered& d : history.delivered) first.emplace(d.event, d.at_ns);
  std::vector<int64_t> recovery = recovery_times(history, kills_ns);
  std::sort(recovery.begin(), recovery.end());
  report.recovery_p50_s = seconds_at(recovery, 0.5);
  report.recovery_max_s = seconds_at(recovery, 1);
  std::vector<int64_t> latency;
  for (const Intent& intent : history.intents) {
    const auto at = first.find(intent.event);
    if (intent.outcome == Intent::Outcome::ok && at != first.end())
      latency.push_back(std::max<int64_t>(0, at->second - intent.at_ns));
  }
  std::sort(latency.begin(), latency.end());
  report.latency_p99_s = seconds_at(latency, 0.99);
  report.latency_max_s = seconds_at(latency, 1);
}

// A history of its own under the same faults, for what goes to `destination`.
History apart(const History& all, const char* destination) {
  History out;
  out.destination = destination;
  out.inbox = false;
  out.under_way_ns = all.under_way_ns;
  out.recovery_ns = all.recovery_ns;
  out.faults = all.faults;
  return out;
}

// The sends that transactions of engines have kept: a history of their own, of the same events.
// Takes their deliveries out of `all`; `twice` gets the events whose send was kept again.
History take_sends(History& all, std::vector<Truth> kept, std::vector<std::string>& twice) {
  History out = apart(all, kHook);
  for (const Intent& intent : all.intents)
    if (intent.tx.find(kDirect) == std::string::npos) out.intents.push_back(intent);
  std::map<std::string, int64_t> numbers;
  for (const Truth& truth : kept)
    if (!numbers.emplace(truth.event, truth.seq).second) twice.push_back(truth.event);
  out.truth = std::move(kept);
  // A webhook does not send the number; its body names the event.
  std::vector<Delivered> others;
  for (Delivered& delivered : all.delivered) {
    if (delivered.destination != kHook) {
      others.push_back(std::move(delivered));
      continue;
    }
    delivered.seq = numbers[delivered.event];
    out.delivered.push_back(std::move(delivered));
  }
  all.delivered = std::move(others);
  return out;
}

// The events as the second subscriber has got them.
History take_shaky(History& all, std::vector<Truth> truth) {
  History out = apart(all, kShaky);
  out.intents = all.intents;
  out.truth = std::move(truth);
  const auto theirs = [](const Delivered& one) { return one.destination == kShaky; };
  out.delivered.clear();
  std::ranges::copy_if(all.delivered, std::back_inserter(out.delivered), theirs);
  std::erase_if(all.delivered, theirs);
  return out;
}

}  // namespace

void add_lapses(std::vector<Fault> recorded, const std::vector<int64_t>& noticed_ns,
                milliseconds lease, History& history) {
  using std::chrono::nanoseconds;
  const int64_t ahead =
      nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count() - now_ns();
  for (Fault& lapse : recorded) {
    lapse.at_ns -= ahead;
    lapse.until_ns -= ahead;
  }
  for (Fault& lapse : lease_lapses(std::move(recorded), noticed_ns, nanoseconds(lease).count()))
    history.faults.push_back(std::move(lapse));
}

void judge(History history, FinalState state, const std::vector<int64_t>& kills_ns,
           const std::string& folder, CampaignReport& report) {
  const auto problem = [&](std::string text) { report.problems.push_back(std::move(text)); };
  std::vector<std::string> twice;
  const History sends = take_sends(history, std::move(state.sends), twice);
  const History shaky = take_shaky(history, std::move(state.shaky));
  for (const std::string& event : twice) problem("the send of " + event + " was kept twice");
  const std::string folder_of_sends = folder + "/sends";
  std::filesystem::create_directories(folder_of_sends);
  for (const Result<void>& written :
       {write_history(history, folder), write_history(sends, folder_of_sends)})
    if (!written) problem(written.error().what);
  report.verdict = check(history);
  const Verdict of_sends = check(sends);
  report.sends = of_sends.events;
  report.verdict.add(of_sends, "kept send: ");
  if (!shaky.truth.empty()) report.verdict.add(check(shaky), "second subscriber: ");
  if (report.verdict.events == 0) problem("no event was written at all");
  if (report.sends == 0) problem("no send was kept at all");
  measure(history, kills_ns, report);
}

}  // namespace drom::chaos
