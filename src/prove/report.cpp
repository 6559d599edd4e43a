#include "prove/report.hpp"

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "drom/base/json.hpp"
#include "prove/faults.hpp"

namespace drom::prove {
namespace {

constexpr size_t kDifferencesShown = 5, kStepsShown = 20;

constexpr std::array kAlwaysAssumed = {
    "each source delivers again until it is acknowledged, and each caller repeats until it has a final answer, unless the connector says otherwise",
    "each receiver drops a message whose id it has seen",
    "what the routes do without a fault is right; `drom test` checks that",
    "one fault at a time, in at most two processes of one thread each"};

std::string indented(std::string_view text, size_t margin) {
  std::string out;
  while (!text.empty()) {
    const std::string_view line = take_field(text, '\n');
    out.append(margin, ' ').append(line) += '\n';
  }
  return out;
}

Value object_of(std::initializer_list<Object::Entry> members) {
  Object out;
  for (const auto& [name, value] : members) out.set(name, value);
  return out;
}

Value number(size_t count) { return static_cast<int64_t>(count); }

std::string harm_text(const Finding& finding) {
  return std::string(kHarms.at(static_cast<size_t>(finding.harm)));
}

std::string heading(const Finding& finding) {
  const bool placed = finding.place.line > 0;
  return harm_text(finding) +
         (placed ? " at " + finding.place.where() + ": " + step_text(finding.place) : "");
}

std::string repeat_line(const Scenario& scenario, const Finding& finding) {
  return scenario.command + " --only " + shell_word(finding.fault);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool hide_secrets(YamlNode& node, const std::string& name, std::string_view parent) {
  bool hidden = false;
  if (!node.text.empty()) {
    const std::string text = mask_secrets(name + ": " + node.text, parent).substr(name.size() + 2);
    hidden = std::exchange(node.text, text) != text;
    node.plain = node.plain && !hidden;
  }
  for (YamlNode& item : node.items) hidden = hide_secrets(item, name, parent) || hidden;
  // As in `setHeader`, the name of a secret can stand beside its value.
  const YamlNode* const named = node.find("name");
  const bool holds_secret = named && is_secret_name(named->text);
  for (YamlEntry& entry : node.entries)
    hidden =
        hide_secrets(entry.value,
                     holds_secret && entry.name == "constant" && !entry.value.text.ends_with("}}")
                         ? "secret"
                         : entry.name,
                     name) ||
        hidden;
  return hidden;
}

// Value by value: in a line of YAML, the stars would also cover what follows a secret.
std::string shown_yaml(const Edit& edit) {
  YamlNode tree = parsed(edit.yaml);
  return hide_secrets(tree, "", "") ? to_yaml(tree) : edit.yaml;
}

std::string cure_text(const Proof& proof) {
  std::string out;
  for (const std::string& condition : proof.cure_needs) out += "# " + condition + "\n";
  for (const Edit& edit : proof.cure) {
    const std::string lines = std::to_string(edit.first) +
                              (edit.last > edit.first ? "-" + std::to_string(edit.last) : "");
    out += edit.last < edit.first ? "# add after " + edit.file + ":" + std::to_string(edit.last)
                                  : "# in place of " + edit.file + ":" + lines;
    const std::string shown = shown_yaml(edit);
    out += (shown == edit.yaml ? "\n" : ", with your secrets for the stars\n") + shown;
  }
  return out;
}

std::string finding_text(const Scenario& scenario, const Finding& finding) {
  std::string out = finding.story + "\n";
  for (size_t i = 0; i < std::min(finding.differences.size(), kDifferencesShown); ++i)
    out += "  " + finding.differences[i] + "\n";
  if (finding.differences.size() > kDifferencesShown)
    out += "  and " + std::to_string(finding.differences.size() - kDifferencesShown) + " more\n";
  out += finding.advice + "\nrepeat: " + repeat_line(scenario, finding) + "\n";
  return heading(finding) + "\n" + indented(out, 2);
}

std::string tried_text(const Proof& proof) {
  using enum FaultKind;
  const auto count = [&](auto... kinds) {
    return ((proof.tried.contains(kinds) ? proof.tried.at(kinds) : 0) + ...);
  };
  std::string out;
  for (const auto& [times, what] : {std::pair(count(kill, midnight), "kill"),
                                    {count(lost_answer), "lost answer"},
                                    {count(down, unavailable, throttled, timeout), "outage"},
                                    {count(database_away, deadlock), "database error"},
                                    {count(twice), "duplicate"},
                                    {count(freeze, slow, hiccup), "race"}})
    if (times > 0) out += (out.empty() ? "" : ", ") + counted(static_cast<int64_t>(times), what);
  return !out.empty() ? out : proof.findings.empty() ? "nothing to try" : "no fault";
}

Value proof_value(const Scenario& scenario, const Proof& proof) {
  List findings, cure;
  for (const Finding& finding : proof.findings)
    findings.push_back(
        object_of({{"fault", harm_text(finding)},
                   {"file", finding.place.file},
                   {"line", finding.place.line},
                   {"step", step_text(finding.place)},
                   {"story", finding.story},
                   {"differences", texts_value(finding.differences)},
                   {"advice", finding.advice},
                   {"repeat", repeat_line(scenario, finding)},
                   {"trials", number(finding.trials)},
                   {"accepted", finding.accepted ? Value(*finding.accepted) : Value()}}));
  for (const Edit& edit : proof.cure)
    cure.push_back(object_of({{"file", edit.file},
                              {"firstLine", number(edit.first)},
                              {"lastLine", number(edit.last)},
                              {"yaml", indented(shown_yaml(edit), edit.indent)}}));
  return object_of(
      {{"file", scenario.file},
       {"name", scenario.name},
       {"error", proof.trouble.empty() ? Value() : Value(mask_secrets(proof.trouble))},
       {"trials", number(proof.trials())},
       {"kills",
        number(proof.tried.contains(FaultKind::kill) ? proof.tried.at(FaultKind::kill) : 0)},
       {"repeatedSends", number(proof.repeats)},
       {"backlog", proof.backlog ? number(*proof.backlog) : Value()},
       {"errorPaths", number(proof.diverted)},
       {"findings", std::move(findings)},
       {"cure", std::move(cure)},
       {"cureNeeds", texts_value(proof.cure_needs)},
       {"cureObjection", proof.cure.empty() && !proof.cure_objection.empty()
                             ? Value(mask_secrets(proof.cure_objection))
                             : Value()},
       {"warnings", texts_value(proof.warnings)},
       {"notTried", texts_value(proof.not_tried)},
       {"timeline", texts_value(proof.timeline)}});
}

}  // namespace

std::string Report::add(const Scenario& scenario, const Proof& proof, double seconds) {
  JunitCase& junit = cases_.emplace_back(scenario.file, scenario.name, seconds);
  junit.error = mask_secrets(proof.trouble);
  proofs_.push_back(proof_value(scenario, proof));
  trials_ += proof.trials();
  unproved_ += proof.trouble.empty() ? 0U : 1U;
  assumptions_.insert(proof.assumptions.begin(), proof.assumptions.end());
  for (const auto& [place, reached] : proof.steps)
    if (place.is_countable) steps_[{place.file, place.line, step_text(place)}] |= reached;
  for (const Acceptance& acceptance : scenario.accepted)
    acceptances_[acceptance.where.text()] |=
        std::ranges::count(proof.used_acceptances, &acceptance) > 0;

  std::string body = proof.trouble.empty() ? "" : junit.error + "\n";
  for (const std::string& line : proof.timeline) body += line + "\n";
  bool news = false;
  for (const Finding& finding : proof.findings) {
    if (finding.accepted) {
      accepted_.insert(heading(finding));
      body += "accepted: " + heading(finding) + " (" + *finding.accepted + ")\n";
      continue;
    }
    junit.failures.push_back(finding_text(scenario, finding) + cure_text(proof));
    const bool is_new = faults_.insert(heading(finding)).second;
    body += is_new ? finding_text(scenario, finding) : heading(finding) + ", as above\n";
    news = news || is_new;
  }
  if (news && !proof.cure.empty())
    body += "cure, with which this proof finds nothing:\n" + indented(cure_text(proof), 2);
  if (news && proof.cure.empty() && proof.cure_sought)
    body += "no cure was found that passes this proof" +
            (proof.cure_objection.empty()
                 ? ""
                 : "; the usual one would " + mask_secrets(proof.cure_objection)) +
            "\n";
  for (const std::string& warning : proof.warnings) body += "warning: " + warning + "\n";
  if (proof.repeats > 0)
    body += "in " + counted(static_cast<int64_t>(proof.repeats), "trial") +
            " a send came again with the same id: at least once, as promised\n";
  if (proof.diverted > 0)
    body += "in " + counted(static_cast<int64_t>(proof.diverted), "trial") +
            " an error handler or a compensation took over, or the caller was refused\n";
  if (proof.backlog)
    body += "with a backlog" +
            (*proof.backlog > 0 ? " of " + counted(static_cast<int64_t>(*proof.backlog), "message")
                                : "") +
            ", the result is that of one message after another\n";
  for (const std::string& line : proof.not_tried) body += "not tried: " + line + "\n";
  junit.output = tried_text(proof) + "\n" + body;
  const char* const verdict = proof.has_fault()        ? "FAIL"
                              : !proof.trouble.empty() ? "????"
                              : proof.trials() == 0    ? "--  "
                                                       : "ok  ";
  const bool ran = proof.trouble.empty() || proof.trials() > 0;
  return verdict + ("  " + scenario.file) + (scenario.name.empty() ? "" : ": " + scenario.name) +
         " (" + (ran ? tried_text(proof) : "cannot be proved") + ")\n" + indented(body, 2);
}

std::vector<std::string> Report::unreached() const {
  std::vector<std::string> out;
  for (const auto& [step, reached] : steps_)
    if (const auto& [file, line, text] = step; !reached)
      out.push_back(file + ":" + std::to_string(line) + ": " + text);
  return out;
}

std::vector<std::string> Report::assumptions() const {
  std::vector<std::string> out(kAlwaysAssumed.begin(), kAlwaysAssumed.end());
  out.insert(out.end(), assumptions_.begin(), assumptions_.end());
  return out;
}

std::vector<std::string> Report::stale_acceptances() const {
  std::vector<std::string> out;
  for (const auto& [where, used] : acceptances_)
    if (!used) out.push_back(where);
  return out;
}

std::string Report::ending() const {
  std::string out;
  const auto add_list = [&](const char* title, const std::vector<std::string>& lines, size_t most) {
    if (!lines.empty()) out += title + std::string(":\n");
    for (size_t i = 0; i < std::min(lines.size(), most); ++i) out += "  " + lines[i] + "\n";
    if (lines.size() > most)
      out += "  and " + std::to_string(lines.size() - most) + " more; --json lists them\n";
  };
  add_list("not reached", unreached(), kStepsShown);
  if (trials_ > 0) add_list("assumed", assumptions(), SIZE_MAX);
  add_list("accepted, but not found", stale_acceptances(), SIZE_MAX);
  out += counted(static_cast<int64_t>(trials_), "trial") + ", " +
         counted(static_cast<int64_t>(faults()), "fault");
  if (!accepted_.empty()) out += ", " + std::to_string(accepted_.size()) + " accepted";
  if (unproved_ > 0) out += ", " + counted(static_cast<int64_t>(unproved_), "test") + " not proved";
  return out + "\n";
}

std::string Report::json() const {
  return to_json_pretty(object_of({{"trials", number(trials_)},
                                   {"faults", number(faults())},
                                   {"proofs", proofs_},
                                   {"notReached", texts_value(unreached())},
                                   {"assumptions", texts_value(assumptions())},
                                   {"acceptedButNotFound", texts_value(stale_acceptances())}})) +
         "\n";
}

}  // namespace drom::prove
