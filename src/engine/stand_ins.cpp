#include "engine/stand_ins.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace drom {
namespace {

struct Enabled {};

// In the order of StandIn.
constexpr std::array<std::string_view, 3> kEndings = {
    "; a stub stands in", "; a message that gets here fails", "; it is left out"};

// Every error with one of these codes says that something is absent.
constexpr std::string_view kAbsences[] = {"E0209", "E0401", "E0411", "E0420", "E0502"};

bool is_error(const Diagnostic& problem) { return problem.severity == Severity::error; }

bool is_mistake(const Diagnostic& problem) {
  return is_error(problem) && problem.cause != LoadCause::absent &&
         problem.cause != LoadCause::replaceable &&
         std::ranges::count(kAbsences, problem.code) == 0;
}

}  // namespace

void enable_stand_ins(Registry& registry) { registry.bind("", std::make_shared<Enabled>()); }

Trial::Trial(const Registry& registry, Diagnostics& diagnostics) : diagnostics_(diagnostics) {
  if (registry.find<Enabled>("")) outer_ = std::exchange(diagnostics, Diagnostics());
}

Trial::~Trial() { end({}); }

void Trial::end(std::string_view excused_by) {
  if (!outer_) return;
  for (Diagnostic problem : diagnostics_.items()) {
    if (is_error(problem) && !excused_by.empty()) {
      if (reason_.empty()) reason_ = problem.what;
      problem.severity = Severity::warning;
      problem.excused = problem.what;
      problem.what += excused_by;
    }
    outer_->add(std::move(problem));
  }
  diagnostics_ = std::move(*outer_);
  outer_.reset();
}

bool Trial::excuse(StandIn stand_in) {
  const bool excused = active() && diagnostics_.has_errors() &&
                       std::ranges::none_of(diagnostics_.items(), is_mistake);
  end(excused ? kEndings.at(static_cast<size_t>(stand_in)) : std::string_view());
  return excused;
}

ProcessFunction Trial::failure() const {
  return [reason = reason_](Exchange& exchange) {
    exchange.fail(Error(ErrorKind::config, "this step cannot run: " + reason,
                        "it was loaded only because of --stub '*'"));
  };
}

std::string stub_for(std::string uri) {
  std::erase_if(uri, [](char c) { return c == '{' || c == '}'; });
  // lint: allow(plugin-name) the component that stands in
  return "stub:" + uri.substr(0, uri.find('?', 1));
}

}  // namespace drom
