// Content-Based Router (`choice`) and Message Filter (`filter`). Predicates select the children
// that an exchange runs through; without a match it continues after the block. A batch keeps its
// order: adjacent exchanges that take the same branch run together. Plain when all children are
// pure (children.hpp).
#include <algorithm>

#include "eip/children.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/step_support.hpp"
#include "sql/batch_block.hpp"

namespace drom {
namespace {

struct Branch {
  ExpressionPtr when;  // null: otherwise
  std::unique_ptr<Pipeline> children;
};

constexpr size_t kNoBranch = SIZE_MAX;

class Branches {
 public:
  Branches(std::vector<Branch> branches, std::string status_property)
      : branches_(std::move(branches)), status_property_(std::move(status_property)) {}

  Pipeline& children(size_t branch) { return *branches_[branch].children; }

  // The first branch whose predicate holds.
  Result<size_t> find(const Exchange& exchange, const EvalScope& scope) const {
    for (size_t i = 0; i < branches_.size(); ++i) {
      if (!branches_[i].when) return i;
      Result<bool> matched = branches_[i].when->matches(exchange, scope);
      if (!matched) return std::move(matched.error());
      if (*matched) return i;
    }
    return kNoBranch;
  }

  // An exchange whose predicate cannot be evaluated fails and takes no branch.
  size_t take(Result<size_t>& found, Exchange& exchange) const {
    if (!found) {
      exchange.fail(std::move(found.error()));
      return kNoBranch;
    }
    if (!status_property_.empty()) exchange.properties.set(status_property_, *found != kNoBranch);
    return *found;
  }

  bool read_bodies() const {
    return std::ranges::any_of(
        branches_, [](const Branch& branch) { return branch.when && branch.when->reads_body(); });
  }

 private:
  std::vector<Branch> branches_;
  std::string status_property_;
};

// Cuts a batch into runs of neighbours that chose the same branch.
class Runs {
 public:
  Runs(Batch& batch, std::vector<size_t> chosen) : batch_(batch), chosen_(std::move(chosen)) {}
  // False at the end. Otherwise part() holds the next run, moved out of the batch.
  bool next() {
    while (end_ < chosen_.size() && chosen_[end_] == kNoBranch) ++end_;
    if (end_ == chosen_.size()) return false;
    begin_ = end_;
    while (end_ < chosen_.size() && chosen_[end_] == chosen_[begin_]) ++end_;
    part_.assign(std::make_move_iterator(batch_.begin() + static_cast<ptrdiff_t>(begin_)),
                 std::make_move_iterator(batch_.begin() + static_cast<ptrdiff_t>(end_)));
    return true;
  }
  Batch& part() { return part_; }
  size_t branch() const { return chosen_[begin_]; }
  void put_back() {
    std::move(part_.begin(), part_.end(), batch_.begin() + static_cast<ptrdiff_t>(begin_));
  }

 private:
  Batch& batch_;
  std::vector<size_t> chosen_;
  Batch part_;
  size_t begin_ = 0;
  size_t end_ = 0;
};

class PlainChoice final : public Processor {
 public:
  explicit PlainChoice(Branches branches) : branches_(std::move(branches)) {}
  void run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    if (batch.size() == 1) {
      const size_t branch = choose(batch.front(), eval);
      if (branch != kNoBranch) run_branch(branch, batch, scope);
      return;
    }
    std::vector<size_t> chosen;
    chosen.reserve(batch.size());
    for (Exchange& exchange : batch) chosen.push_back(choose(exchange, eval));
    Runs runs(batch, std::move(chosen));
    while (runs.next()) {
      run_branch(runs.branch(), runs.part(), scope);
      runs.put_back();
    }
  }

 private:
  // Stage 0 is the predicates; the branches follow.
  size_t choose(Exchange& exchange, const EvalScope& eval) const {
    if (const size_t stage = resumed_stage(*this, exchange); stage > 0) return stage - 1;
    Result<size_t> found =
        attempt(*this, exchange, eval, [&] { return branches_.find(exchange, eval); });
    return branches_.take(found, exchange);
  }
  void run_branch(size_t branch, Batch& batch, Scope& scope) {
    run_plain_children(*this, branches_.children(branch), batch, scope);
    for (Exchange& exchange : batch)
      if (exchange.failed()) note_stage(exchange, branch + 1);
  }

  Branches branches_;
};

class WaitingChoice final : public AsyncProcessor {
 public:
  WaitingChoice(Branches branches, bool batches)
      : branches_(std::move(branches)), batches_(batches) {}
  bool takes_batches() const override { return batches_; }
  bool takes_streams() const override { return !branches_.read_bodies(); }
  async<> run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    std::vector<size_t> chosen;
    for (Exchange& exchange : batch) {
      const auto find = [&] { return branches_.find(exchange, eval); };
      Result<size_t> found = first_attempt(exchange, eval, find);
      if (!found) co_await attempt_again(found, exchange, scope, eval, find);
      const size_t branch = branches_.take(found, exchange);
      if (batch.size() > 1) {
        chosen.push_back(branch);
      } else if (branch != kNoBranch) {
        co_await branches_.children(branch).run(batch, scope);
        co_return;
      }
    }
    Runs runs(batch, std::move(chosen));
    while (runs.next()) {
      co_await branches_.children(runs.branch()).run(runs.part(), scope);
      runs.put_back();
    }
  }

 private:
  Branches branches_;
  bool batches_;
};

ConfigSpec when_clause() {
  ConfigSpec clause;
  clause.name = "when";
  clause.title = "When";
  clause.doc = "A branch and its condition.";
  clause.options.push_back(
      required_option("expression", OptionType::predicate, "The branch is taken when this holds."));
  clause.inline_expression = "expression";
  clause.steps = StepsRule::optional;
  clause.repeat = true;
  return clause;
}

ConfigSpec otherwise_clause() {
  ConfigSpec clause;
  clause.name = "otherwise";
  clause.title = "Otherwise";
  clause.doc = "The branch that is taken when no other is.";
  clause.steps = StepsRule::optional;
  return clause;
}

ConfigSpec choice_spec() {
  ConfigSpec spec;
  spec.name = "choice";
  spec.title = "Choice";
  spec.doc =
      "Takes the first branch whose condition holds, else `otherwise`; without a match the message "
      "goes on after the block. Use it where messages of one kind need different treatment.";
  spec.options = {
      {.name = "precondition",
       .type = OptionType::boolean,
       .doc = "Chooses once at load time, without a message, and builds only that branch.",
       .fallback = "false"}};
  spec.clauses = {when_clause(), otherwise_clause()};
  spec.example =
      "- choice:\n    when:\n      - simple: \"${header.type} == 'order'\"\n        steps:\n"
      "          - to: \"direct:orders\"\n    otherwise:\n      steps:\n        - log: \"unknown "
      "type\"\n";
  return spec;
}

ConfigSpec filter_spec() {
  ConfigSpec spec;
  spec.name = "filter";
  spec.title = "Filter";
  spec.doc =
      "Runs its steps only for messages that match; the others go on after the block. To end the "
      "route for them, put `stop` inside a filter with the opposite condition. Without `steps` "
      "it takes all steps that follow, unless it has statusPropertyName.";
  spec.options.push_back(
      required_option("expression", OptionType::predicate, "The steps run when this holds."));
  spec.options.push_back(option("statusPropertyName", OptionType::text,
                                "Exchange property that receives true or false, the outcome."));
  spec.inline_expression = "expression";
  spec.steps = StepsRule::optional;
  spec.example =
      "- filter:\n    simple: \"${header.total} > 100\"\n    steps:\n      - to: "
      "\"direct:large\"\n";
  return spec;
}

// Fills `branches`; false when a problem was reported.
bool add_branch(std::vector<Branch>& branches, ExpressionPtr when, const StepSpec& spec,
                BuildContext& context, bool& plain) {
  Branch branch{std::move(when), context.build_pipeline(spec.steps)};
  if (!branch.children) return false;
  plain = plain && may_be_plain(*branch.children, spec.steps, context.registry());
  branches.push_back(std::move(branch));
  return true;
}

Step choice_of(std::vector<Branch> branches, std::string status_property, bool plain,
               BuildContext& context) {
  // Outside a shared transaction, a message could overtake a failed one of its key in another branch.
  const bool batches = sql::BatchBlock::of(context).size > 1 &&
                       std::ranges::all_of(branches, &Pipeline::takes_batches, &Branch::children);
  Branches all(std::move(branches), std::move(status_property));
  if (plain) return Step(std::make_unique<PlainChoice>(std::move(all)));
  return Step(std::make_unique<WaitingChoice>(std::move(all), batches));
}

// The branch of a choice with `precondition`; null if there is none.
const StepSpec* branch_at_load(const StepSpec& spec, BuildContext& context) {
  const StepSpec* otherwise = nullptr;
  for (const StepSpec& clause : spec.clauses) {
    if (is_disabled(clause, context)) continue;
    if (clause.name == "otherwise") {
      otherwise = &clause;
      continue;
    }
    ConfigSpec when = when_clause();
    when.options.front().required = !clause.find("expression");  // an unset {{?name}} is false
    const ExpressionPtr predicate = clause_config(when, clause, context).expression("expression");
    if (!predicate) continue;
    const Result<bool> holds =
        predicate->matches(Exchange(), {context.env(), context.route_id(), {}});
    if (holds && *holds) return &clause;
    if (!holds)
      context.diagnostics().error("E0505", clause.where, holds.error().what,
                                  "a precondition can read properties, but no message");
  }
  return otherwise;
}

Step make_choice(const StepSpec& spec, const Config& options, BuildContext& context) {
  if (options.flag("precondition")) {
    const StepSpec* const branch = branch_at_load(spec, context);
    const std::vector<StepSpec> steps = branch ? branch->steps : std::vector<StepSpec>();
    return step_of(context.build_pipeline(steps), steps, context.registry());
  }
  const ConfigSpec when = when_clause();
  const StepSpec* otherwise = nullptr;
  std::vector<Branch> branches;
  bool plain = true;
  bool complete = true;
  CallSites::Alternatives alternatives(context);
  for (const StepSpec& clause : spec.clauses) {
    if (is_disabled(clause, context)) continue;
    alternatives.begin_branch();
    if (clause.name == "otherwise") {
      otherwise = &clause;
      continue;
    }
    const Config config = clause_config(when, clause, context);
    ExpressionPtr predicate = config.expression("expression");
    if (!predicate) {
      complete = false;
      continue;
    }
    complete = add_branch(branches, std::move(predicate), clause, context, plain) && complete;
  }
  if (branches.empty() && complete)
    context.diagnostics().error("E0503", spec.where, "choice has no branch",
                                "add `when:` with a condition and steps");
  alternatives.begin_branch();
  if (otherwise) complete = add_branch(branches, nullptr, *otherwise, context, plain) && complete;
  if (!complete || branches.empty()) return Step();
  return choice_of(std::move(branches), {}, plain, context);
}

Step make_filter(const StepSpec& spec, const Config& config, BuildContext& context) {
  ExpressionPtr predicate = config.expression("expression");
  std::vector<Branch> branches;
  bool plain = true;
  if (!add_branch(branches, predicate, spec, context, plain) || !predicate) return Step();
  return choice_of(std::move(branches), config.text("statusPropertyName"), plain, context);
}

}  // namespace

void register_choice_step(Registry& registry) {
  registry.add(StepInfo{"choice",
                        choice_spec,
                        make_choice,
                        {.pure = true, .chooses = true, .copies = true, .keeps_body = true}});
  registry.add(StepInfo{"filter",
                        filter_spec,
                        make_filter,
                        {.pure = true, .chooses = true, .copies = true, .keeps_body = true}});
}

}  // namespace drom
