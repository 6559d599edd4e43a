// Decides what becomes of each guess of one engine: nothing where `suppressWarnings` names it, an
// error if it is certain or shows at load, and else a warning, once for each location and rule. All
// shards share one object; any thread.
#pragma once

#include <mutex>
#include <set>
#include <tuple>

#include "drom/config/config.hpp"
#include "expr/guess.hpp"

namespace drom {

class Guesses final : public GuessSink {
 public:
  // As `suppressWarnings` spells them: RULE for all its cases, or RULE/CASE.
  using Rules = std::set<std::string, std::less<>>;

  // The texts are those of the first time.
  struct Occurrence {
    GuessRule rule;
    std::string route, where, what, cure;
    uint64_t count = 0;
    bool refused = false;

    // In the form of a warning at load.
    std::string render() const;
  };
  // What holds from one location of a route file up to the next one that is added.
  struct Region {
    std::string route;
    Rules suppressed;
    bool is_endpoint = false;  // steps with the same URI share the expressions of the first
  };

  explicit Guesses(std::function<void(const Occurrence&)> warn) : warn_(std::move(warn)) {}
  // `env` must be that of an engine.
  static Guesses& of(const EvalEnv& env) { return static_cast<Guesses&>(*env.guess_sink()); }
  static bool is_code(std::string_view code);
  // The value of `suppressWarnings`.
  static Rules read_rules(const OptionText& option, Diagnostics& problems);

  // Load time.
  void add_region(const Location& where, Region region);
  // For a step that makes the hazard harmless in its expression at `where`.
  void suppress(const Location& where, const Hazard& hazard);
  // The source of a route has the step "".
  void add_step(std::string route, std::string step, const Location& where, bool has_endpoint);
  // Drops the warnings that are suppressed, and makes errors of the other guesses, but for advice.
  void judge(Diagnostics& problems) const;

  Result<void> report(const EvalScope& scope, const Location* where, const Hazard& hazard,
                      std::string_view what, std::string_view cure) override;
  bool is_suppressed(const Location& where, const Hazard& hazard) const;
  // Of messages, sorted by location.
  std::vector<Occurrence> occurred() const;
  // The same, rendered for a command without a log.
  std::vector<std::string> warnings() const;

  std::function<std::string(std::string)> mask = std::identity();

 private:
  struct StepSite {
    Location where;
    bool has_endpoint = false;
  };

  const Region& region_at(const Location& where) const;

  std::function<void(const Occurrence&)> warn_;
  Region nowhere_;
  std::map<std::tuple<std::string, uint32_t, uint32_t>, Region, std::less<>> regions_;
  std::map<std::tuple<std::string, std::string>, StepSite, std::less<>> steps_;
  // By file, line, column, route, rule and case.
  std::map<std::tuple<std::string, uint32_t, uint32_t, std::string, Guess, std::string_view>,
           Occurrence, std::less<>>
      occurred_;
  mutable std::mutex mutex_;  // guards steps_ and occurred_
};

}  // namespace drom
