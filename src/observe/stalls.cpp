#include "observe/stalls.hpp"

#include "config/option_value.hpp"
#include "drom/config/config.hpp"
#include "observe/counters.hpp"

namespace drom {
namespace {

constexpr milliseconds kStallAfter = std::chrono::minutes(1);
constexpr milliseconds kStallAfterMin{1000};

std::optional<milliseconds> stall_limit(const PropertySource& properties, std::string_view name) {
  const std::string written = resolved_property(properties, name).value_or("");
  const std::string_view text = trimmed(written);
  if (iequals(text, "off")) return milliseconds::max();
  const Result<milliseconds> limit = parse_duration(text);
  if (!limit || *limit < kStallAfterMin) return std::nullopt;
  return *limit;
}

std::string activity_text(const Activity::Facts& facts) {
  const std::string step(facts.step);
  const std::string detail(facts.detail);
  switch (facts.kind) {
    case Activity::Kind::send: return "step " + step + " has had no answer from " + detail;
    case Activity::Kind::redelivery: return "step " + step + " has been redelivering a message";
    case Activity::Kind::acknowledgement: return "an acknowledgement to " + detail + " has hung";
    default: return "a message has not moved";
  }
}

}  // namespace

Stalls::Stalls(BuildContext& context) : clock_(context.clock()), properties_(context.properties()) {
  const Counters& counters = Counters::of(context);
  SampleBoard::of(context).add_for_all(
      this, {.read = [this, &counters](Samples& out, const Labels&, int) { read(counters, out); }});
}

Stalls& Stalls::of(BuildContext& context) {
  SampleBoard::of(context);
  Counters::of(context);
  return context.shared<Stalls>([&] { return std::make_shared<Stalls>(context); });
}

std::shared_ptr<void> Stalls::watch(Subject subject) {
  if (subjects_.size() == subjects_.capacity())
    std::erase_if(subjects_, [](const auto& one) { return one.expired(); });
  auto kept = std::make_shared<Subject>(std::move(subject));
  subjects_.push_back(kept);
  return kept;
}

Stalls::Waits Stalls::waits_of(const DueWork& due, SteadyTime now) {
  Waits out;
  if (due.failing_since < now)
    out.push_back({now - due.failing_since, "failures have held messages up", due.last_error});
  if (due.unmoved_since < now)
    out.push_back({now - due.unmoved_since, "its oldest due work has not moved", due.last_error,
                   Wait::When::unless_busy});  // the head can be the message that runs
  return out;
}

milliseconds Stalls::limit_of(const std::string& route) const {
  const auto own = stall_limit(properties_, std::string(kProperty) + "." + route);
  return own ? *own : stall_limit(properties_, kProperty).value_or(kStallAfter);
}

void Stalls::check_property(const std::string& name, const Location& where, BuildContext& context) {
  std::vector<std::string> known = {std::string(kProperty)};
  if (name != kProperty && !name.starts_with(std::string(kProperty) + ".")) return;
  for (const auto& [id, route] : Counters::of(context).routes())
    known.push_back(std::string(kProperty) + "." + id);
  for (const std::string& id : of(context).names_)
    known.push_back(std::string(kProperty) + "." + id);
  if (std::ranges::count(known, name) == 0)
    context.diagnostics().warning("E0217", where, name + " has no effect",
                                  "write drom.stallAfter, or drom.stallAfter.ID with a route's id");
  else if (!stall_limit(context.properties(), name))
    context.diagnostics().warning("E0217", where, name + " has no effect with this value",
                                  "write a duration of 1s or more, such as 5m, or off");
}

// The message counts for the route that it has entered first, and its innermost activity describes it.
void Stalls::add_message(const std::vector<const Activity*>& nested, SteadyTime now,
                         Findings& all) const {
  const auto find = [&](Activity::Kind kind) {
    return std::ranges::find(nested, kind, [](const Activity* one) { return one->facts.kind; });
  };
  const Activity& outer = *nested.front();
  if (outer.facts.route.empty()) return;
  Finding& finding = all[{std::string(outer.facts.route), ""}];
  finding.longest_run = std::max(finding.longest_run, now - outer.began_);
  Wait wait;
  if (const auto again = find(Activity::Kind::redelivery); again != nested.end()) {
    const Activity::Facts& facts = (*again)->facts;
    wait = {now - (*again)->began_, activity_text(facts), std::string(facts.detail)};
  } else if (find(Activity::Kind::pause) == nested.end()) {
    wait = {now - outer.moved_, activity_text(nested.back()->facts)};
  }
  const bool heeds_timeouts = wait.last_error.empty() && !stall_limit(properties_, kProperty);
  const auto allows = [&](const Activity* one) {
    const std::string name = std::string(kProperty).append(".").append(one->facts.route);
    const milliseconds timeout = heeds_timeouts ? one->facts.written_timeout : milliseconds(0);
    return std::chrono::floor<milliseconds>(wait.length) <=
           stall_limit(properties_, name).value_or(timeout);
  };
  if (wait.length > kStallAfterMin && std::ranges::none_of(nested, allows))
    finding.waits.push_back(std::move(wait));
}

void Stalls::read(const Counters& counters, Samples& out) const {
  const SteadyTime now = clock_.steady();
  Findings all;
  for (const auto& [id, route] : counters.routes()) all.try_emplace({id, ""});  // also stopped ones
  std::map<uint64_t, std::vector<const Activity*>> messages;
  for (const Chain& activities : chains_)
    for (const Activity& one : activities) messages[one.facts.serial].push_back(&one);
  for (const auto& [serial, nested] : messages) add_message(nested, now, all);
  for (const std::weak_ptr<Subject>& known : subjects_)
    if (const std::shared_ptr<Subject> subject = known.lock())
      std::ranges::move(subject->waits(now),
                        std::back_inserter(all[{subject->route, subject->store}].waits));

  for (const auto& [name, finding] : all) {
    const milliseconds limit = limit_of(name.first);
    const bool busy = std::chrono::floor<milliseconds>(finding.longest_run) > limit / 2;
    Stall stall{name.first, name.second};
    for (const Wait& wait : finding.waits) {
      const auto length = std::chrono::floor<milliseconds>(wait.length);
      const bool excused = wait.when == (busy ? Wait::When::unless_busy : Wait::When::if_busy);
      if (length <= limit || excused) continue;
      if (stall.what.empty()) stall.what = wait.what;
      if (stall.last_error.empty()) stall.last_error = wait.last_error;
      stall.waited = std::max(stall.waited, length);
    }
    const bool stalled = !stall.what.empty();
    out.add(
        stall.store.empty() ? Labels{{"route", stall.route}} : Labels{{"store", stall.store}},
        {{"drom_stalled", "1 while work is due and has not moved for drom.stallAfter.", stalled}});
    if (stalled) out.stalls.push_back(std::move(stall));
  }
}

}  // namespace drom
