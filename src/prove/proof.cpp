#include "prove/proof.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "prove/backlog.hpp"
#include "prove/equivalence.hpp"
#include "prove/faults.hpp"

namespace drom::prove {
namespace {

constexpr size_t kCampaignsMax = 10;         // in the search for a cure
constexpr std::string_view kOfTwo = "two:";  // before the name of a fault with two messages

template <class T>
void add_once(std::vector<T>& list, T item) {
  if (std::ranges::count(list, item) == 0) list.push_back(std::move(item));
}

bool accepts(const Acceptance& acceptance, const Finding& finding) {
  const std::string where = "/" + finding.place.where();
  return acceptance.fault == kHarms.at(static_cast<size_t>(finding.harm)) &&
         (where.ends_with("/" + acceptance.at) || where.ends_with(":" + acceptance.at) ||
          (step_text(finding.place) + " " + finding.place.endpoint).contains(acceptance.at));
}

// One pass over all faults of one version of the routes.
class Campaign {
 public:
  Campaign(const Scenario& scenario, Runner& runner, const ProofOptions& options, bool curing)
      : scenario_(scenario),
        runner_(runner),
        options_(options),
        curing_(curing),
        trees_(scenario.routes, scenario.program) {}

  void run() {
    Result<Reference> made = run_clean(scenario_);
    if (!made) return void(proof.trouble = made.error().message());
    reference = std::move(*made);
    if (reference.effects.empty() && !reference.points.empty())
      proof.not_tried.emplace_back(
          "comparing effects: without a fault, nothing is stored or sent that could differ");
    warn_of_actions();
    warn_of_errors();
    if (const std::string why = why_no_event_ends(); !why.empty())
      return void(proof.trouble = "no event reaches its end without a fault: " + why);
    size_t skipped = 0;
    std::vector<Fault> faults = faults_of(reference, skipped);
    if (!reference.bodies.empty() && std::ranges::none_of(scenario_.steps, &TestStep::sends)) {
      compare_ticks();
      std::erase_if(faults, [](const Fault& fault) { return fault.kind == FaultKind::midnight; });
    }
    try_faults(scenario_, reference, std::move(faults), "");
    if (skipped > 0)
      proof.not_tried.push_back(std::to_string(skipped) + " boundaries after the first " +
                                std::to_string(kOccurrencesMax) + " of their step");
    if (!options_.only.empty() && !options_.only.starts_with(kOfTwo)) return;
    if (!curing_ || !proof.has_fault()) try_order();
  }

  // Against the worst finding, unless that was tried.
  using Tried = std::set<std::pair<Cause, std::string>>;
  std::vector<Remedy> remedied(Tried& tried) const {
    if (!worst_ ||
        !tried.emplace(worst_->diagnosis.cause, step_text(reference.place(worst_->diagnosis.place)))
             .second)
      return {};
    return remedies(scenario_, reference, worst_->difference, worst_->diagnosis);
  }

  Proof proof;
  Reference reference;

 private:
  struct Case {
    Difference difference;
    Diagnosis diagnosis;
  };

  void warn_of_actions() {
    const std::vector<Event>& events = reference.events;
    const auto warn = [&](const Place& action) {
      if (action.uncompensated)
        add_once(
            proof.warnings,
            action.where() +
                ": this action writes, and stays if its saga turns back. Give it a `compensation`" +
                (action.role == StepRole::saga_step ? ", or make it `forwardOnly`" : ""));
    };
    for (const Event& call : events) {
      const auto writes = [&](const Event& event) {
        return is_effect(event) && event.call.starts_with(call.call);
      };
      if (call.kind == Event::Kind::saga_call && std::ranges::any_of(events, writes))
        warn(reference.place(call.place));
    }
    for (const auto& [place, effect] : reference.steps) {
      const std::vector<int64_t> way = reference.same_delivery(place);
      const auto block = std::ranges::find(way, StepRole::saga,
                                           [&](int64_t one) { return reference.place(one).role; });
      if (block != way.end() && reference.place(place).branch.empty())
        warn(reference.place(*block));
    }
  }

  bool means_errors() const {
    return scenario_.expects || std::ranges::any_of(scenario_.mocks, [](const MockScript& mock) {
             return mock.fail_next > 0 || mock.status >= 300;
           });
  }

  // Empty if one does, or if there are none. Otherwise the faults would have nothing to break.
  std::string why_no_event_ends() const {
    if (means_errors()) return {};
    const Event* dead = nullptr;
    bool consumed = false;
    for (const Event& event : reference.events) {
      if (event.kind != Event::Kind::consumed) continue;
      if (event.flag) dead = &event;
      consumed = consumed || !event.flag;
    }
    if (dead && !consumed) return dead->what;
    bool passed_by = false;
    for (const auto& [place, reached] : proof.steps) {
      if (!place.is_inbox || !scenario_.setup) continue;
      if (reached) return {};
      passed_by =
          passed_by || std::ranges::any_of(proof.steps, [&route = place.route](const auto& step) {
            return step.second && step.first.route == route;
          });
    }
    return passed_by ? "each passes all handlers by; check its eventType" : "";
  }

  // The reference is right only if the test means them.
  void warn_of_errors() {
    for (const Event& event : reference.events)
      if (event.kind == Event::Kind::logged && !event.body.empty())
        add_once(proof.warnings, std::string(trimmed(event.body.substr(event.body.find('[')))));
    if (means_errors()) return;
    for (const Event& event : reference.events)
      if (event.kind == Event::Kind::logged && event.flag)
        return proof.warnings.push_back("the routes log an error without a fault: " + event.what);
  }

  // The tick after a crash is a new message, which can rightly have the effects again.
  void compare_ticks() {
    Scenario twice = scenario_;
    twice.ticks = 2;
    const Result<Reference> clean = run_clean(twice);
    each_tick_acts_ = !clean || clean->effects.size() != reference.effects.size() ||
                      !compare(reference.effects, clean->effects).missing.empty();
    if (each_tick_acts_)
      proof.not_tried.emplace_back("doubling, since each tick has effects of its own");
  }

  void try_order() {
    std::string failure;
    for (const bool other_texts : {true, false}) {
      const std::optional<Scenario> two = with_two_messages(scenario_, reference, other_texts);
      if (!two) return;
      const Result<Reference> clean = run_clean(*two);
      if (clean) return try_faults(*two, *clean, faults_of_order(*clean), std::string(kOfTwo));
      failure = clean.error().what;
    }
    proof.not_tried.push_back(
        "two messages of one key. Write a test with two sends: with a made-up second one, " +
        failure);
  }

  Result<Reference> run_clean(const Scenario& scenario) {
    std::array<TrialResult, 2> results;
    runner_.run({{.scenario = &scenario}, {.scenario = &scenario, .shifted = true}},
                [&](size_t index, TrialResult result) {
                  results.at(index) = std::move(result);
                  return true;
                });
    for (const TrialResult& result : results)
      if (!result.trouble.empty() || result.events.empty())
        return Error(ErrorKind::config, result.trouble);
    const std::vector<Event>& events = results[0].events;
    Result<Reference> out = Reference::of(events, results[1].events);
    std::string error, notes;
    for (const Event& event : events) {
      if (event.kind == Event::Kind::assumed) add_once(proof.assumptions, event.what);
      if (event.kind == Event::Kind::assumed || event.kind == Event::Kind::logged)
        notes += "\n" + event.what;
      if (event.kind == Event::Kind::failed && event.flag) error = event.what;
    }
    const auto expected =
        static_cast<size_t>(std::ranges::count(scenario.steps, true, &TestStep::must_fail));
    if (out && out->given_up > expected)
      return Error(ErrorKind::config, "the message fails without any fault: " + error);
    if (!out) return Error(ErrorKind::config, out.error().message() + notes);
    if (proof.steps.empty())
      for (const Place& place : out->places) proof.steps.emplace_back(place, false);
    note_reached(events);
    return out;
  }

  void note_reached(const std::vector<Event>& events) {
    for (const Event& event : events) {
      if (event.kind == Event::Kind::reached && event.place < std::ssize(proof.steps))
        proof.steps[static_cast<size_t>(event.place)].second = true;
      if (event.kind == Event::Kind::untried) add_once(proof.not_tried, event.what);
    }
  }

  void try_faults(const Scenario& scenario, const Reference& clean, std::vector<Fault> faults,
                  const std::string& prefix) {
    const auto is_wanted = [&](const Fault& fault) {
      return options_.only.empty() || options_.only == prefix + fault.text();
    };
    if (is_wanted({}))
      for (const Difference& difference : clean.differences)
        note(clean, difference, {}, {}, prefix);
    std::vector<Trial> trials;
    for (Fault& fault : faults)
      if (is_wanted(fault)) trials.push_back({&scenario, std::move(fault), &clean.baseline});
    // In their order, so that the report does not depend on which trial ends first.
    std::map<size_t, TrialResult> ended;
    size_t next = 0;
    runner_.run(trials, [&](size_t index, TrialResult result) {
      ended[index] = std::move(result);
      for (; ended.contains(next) && !(curing_ && proof.has_fault()); ended.erase(next++))
        weigh(clean, trials[next].fault, ended[next], prefix);
      if (options_.progress)
        options_.progress(curing_          ? "trying a cure"
                          : prefix.empty() ? "faults"
                                           : "order",
                          next, trials.size());
      return proof.trouble.empty() && !(curing_ && proof.has_fault());
    });
  }

  void weigh(const Reference& clean, const Fault& fault, const TrialResult& result,
             const std::string& prefix) {
    const std::vector<Event>& events = result.events;
    if (!result.trouble.empty()) return void(proof.trouble = fault.text() + ": " + result.trouble);
    if (std::ranges::count(events, Event::Kind::fault, &Event::kind) == 0)
      return proof.not_tried.push_back(fault.text() + ", since the run did not get there again");
    ++proof.tried[fault.kind];
    for (const Event& event : events)
      if (event.kind == Event::Kind::start_failed)
        add_once(proof.assumptions,
                 "`init` runs only once, since a restart would fail: " + event.what);
    note_reached(events);
    if (!options_.only.empty()) proof.timeline = timeline_of(clean, events);
    const Judgement judgement = judge_trial(clean, fault.kind, events);
    proof.repeats += judgement.repeats > 0 ? 1 : 0;
    proof.diverted += judgement.diverted ? 1 : 0;
    for (const Difference& difference : judgement.differences)
      if (!each_tick_acts_ ||
          (difference.harm != Harm::doubled && difference.harm != Harm::invented))
        note(clean, difference, fault, events, prefix);
  }

  // The writes of one transaction have one fate, and so one finding.
  int64_t block_of(const Reference& clean, int64_t place) const {
    if (!clean.steps.contains(place) || clean.steps.at(place).kind != Event::Kind::wrote)
      return place;
    int64_t out = place;
    for (const int64_t outer : clean.same_delivery(place))
      if (clean.place(outer).opens_unit) out = outer;
    return out;
  }

  void note(const Reference& clean, const Difference& difference, const Fault& fault,
            const std::vector<Event>& events, const std::string& prefix) {
    const Diagnosis diagnosis = diagnose(clean, trees_, difference, fault.kind);
    const Place& block = clean.place(block_of(clean, diagnosis.place));
    const auto [known, is_new] =
        positions_.try_emplace({difference.harm, block.where()}, proof.findings.size());
    if (!is_new) {
      Finding& finding = proof.findings[known->second];
      if (finding.fault == prefix + fault.text())
        for (const std::string& line : difference.lines) add_once(finding.differences, line);
      if (std::exchange(last_trial_[known->second], prefix + fault.text()) != prefix + fault.text())
        ++finding.trials;
      return;
    }
    Finding finding{difference.harm,
                    clean.place(diagnosis.place),
                    story_of(clean, fault.kind, events),
                    std::string(advice(diagnosis.cause)),
                    difference.lines,
                    prefix + fault.text(),
                    1};
    last_trial_[known->second] = finding.fault;
    if (const YamlNode* const source =
            finding.place.is_route ? trees_.source_at(finding.place) : nullptr)
      finding.place.line = (source->find("uri") ? source->find("uri") : source)->where.line;
    for (const Acceptance& acceptance : scenario_.accepted) {
      if (!accepts(acceptance, finding)) continue;
      finding.accepted = acceptance.because;
      proof.used_acceptances.push_back(&acceptance);
    }
    if (!finding.accepted && (!worst_ || difference.harm < worst_->difference.harm))
      worst_ = {difference, diagnosis};
    proof.findings.push_back(std::move(finding));
  }

  const Scenario& scenario_;
  Runner& runner_;
  const ProofOptions& options_;
  bool curing_;
  bool each_tick_acts_ = false;
  RouteTrees trees_;
  std::map<std::pair<Harm, std::string>, size_t> positions_;
  std::map<size_t, std::string> last_trial_;
  std::optional<Case> worst_;
};

// One remedy can bring the next fault to light, so it searches in depth.
class CureSearch {
 public:
  CureSearch(const Scenario& scenario, Campaign& first, Runner& runner, const ProofOptions& options)
      : scenario_(scenario),
        first_(first),
        runner_(runner),
        options_(options),
        equivalence_(scenario, first.reference, runner) {}

  void run() {
    first_.proof.cure_sought = true;
    search(first_, {}, {});
  }

 private:
  // NOLINTNEXTLINE(misc-no-recursion): at most kCampaignsMax deep
  bool search(const Campaign& last, const Remedy& so_far, Campaign::Tried tried) {
    for (Remedy& next : last.remedied(tried)) {
      if (campaigns_ == kCampaignsMax || Runner::interrupted_by() != 0) return false;
      next.needs.insert(next.needs.begin(), so_far.needs.begin(), so_far.needs.end());
      next.changes_ids = next.changes_ids || so_far.changes_ids;
      next.enclosed.insert(so_far.enclosed.begin(), so_far.enclosed.end());
      if (is_objected(equivalence_.objection(next))) continue;
      ++campaigns_;
      Scenario changed = scenario_;
      changed.routes = next.routes;
      Campaign campaign(changed, runner_, options_, true);
      campaign.run();
      if (!campaign.proof.trouble.empty() || Runner::interrupted_by() != 0) continue;
      if (campaign.proof.has_fault() ? search(campaign, next, tried) : take(next)) return true;
    }
    return false;
  }

  bool is_objected(const std::optional<std::string>& objection) {
    if (objection && first_.proof.cure_objection.empty()) first_.proof.cure_objection = *objection;
    return objection.has_value();
  }

  bool take(const Remedy& remedy) {
    std::vector<Edit> edits;
    for (size_t i = 0; i < scenario_.routes.size(); ++i)
      std::ranges::move(edits_between(scenario_.routes[i], remedy.routes[i]),
                        std::back_inserter(edits));
    if (is_objected(unreached_send(remedy, edits))) return false;
    first_.proof.cure = std::move(edits);
    for (const std::string& need : remedy.needs) add_once(first_.proof.cure_needs, need);
    return true;
  }

  // No trial can say what the change does to it.
  std::optional<std::string> unreached_send(const Remedy& remedy,
                                            const std::vector<Edit>& edits) const {
    const Reference& reference = first_.reference;
    for (int64_t i = 0; i < std::ssize(reference.places); ++i) {
      const Place& outer = reference.place(i);
      const auto covers = [&](const Edit& edit) {
        return outer.file == edit.file && std::cmp_less_equal(edit.first, outer.line) &&
               std::cmp_less_equal(outer.line, edit.last);
      };
      if (outer.is_route ? !remedy.enclosed.contains(outer.route)
                         : std::ranges::none_of(edits, covers))
        continue;
      for (const int64_t inner : reference.downstream(i)) {
        const auto& [place, reached] = first_.proof.steps.at(static_cast<size_t>(inner));
        // An error handler acts outside of a transaction.
        if (place.is_send && !reached && !place.endpoint.starts_with("log:") &&
            !reference.place(place.parent).is_route)
          return "enclose the step at " + place.where() + ", which this test does not reach";
      }
    }
    return std::nullopt;
  }

  const Scenario& scenario_;
  Campaign& first_;
  Runner& runner_;
  const ProofOptions& options_;
  Equivalence equivalence_;
  size_t campaigns_ = 0;
};

void check_test(const Scenario& scenario, Runner& runner, Proof& proof) {
  runner.run({{.scenario = &scenario, .only_tests = true}}, [&](size_t, const TrialResult& result) {
    if (!result.trouble.empty()) proof.not_tried.push_back("`expect`: " + result.trouble);
    for (const Event& event : result.events)
      if (event.kind == Event::Kind::unmet)
        add_once(proof.warnings, "the test fails without a fault: " + event.what);
    return true;
  });
}

}  // namespace

size_t Proof::trials() const {
  size_t out = 0;
  for (const auto& [kind, count] : tried) out += count;
  return out;
}

bool Proof::has_fault() const {
  return std::ranges::any_of(findings, [](const Finding& finding) { return !finding.accepted; });
}

Proof prove(const Scenario& scenario, Runner& runner, const ProofOptions& options) {
  Campaign campaign(scenario, runner, options, false);
  campaign.run();
  Proof& proof = campaign.proof;
  if (options.cures && !scenario.setup && options.only.empty() && proof.has_fault() &&
      proof.trouble.empty())
    CureSearch(scenario, campaign, runner, options).run();
  if (options.only.empty() && proof.trouble.empty() && !campaign.reference.effects.empty())
    compare_backlog(scenario, campaign.reference, runner, proof);
  if (scenario.expects && options.only.empty() && !campaign.reference.events.empty())
    check_test(scenario, runner, proof);
  std::ranges::sort(proof.findings, {}, [](const Finding& finding) {
    return std::tie(finding.harm, finding.place.file, finding.place.line);
  });
  return std::move(proof);
}

}  // namespace drom::prove
