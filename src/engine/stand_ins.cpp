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

// An error with this code whose text contains `words` says that something is absent.
struct Absence {
  std::string_view code;
  std::string_view words;
};
constexpr Absence kAbsences[] = {{"E0207", "is not supported"},
                                 {"E0207", "there is no expression named"},
                                 {"E0209", ""},
                                 {"E0213", "is not there"},
                                 {"E0303", "the component"},
                                 {"E0303", "the language"},
                                 {"E0303", "the data format"},
                                 {"E0303", "the source"},
                                 {"E0303", "'beanType'"},
                                 {"E0303", "'schemaResolver'"},
                                 {"E0303", "of a bean"},
                                 {"E0401", ""},
                                 {"E0402", "there is no "},
                                 {"E0402", "no function is registered"},
                                 {"E0402", "does not say where"},
                                 {"E0407", "no route starts"},
                                 {"E0408", "Java class"},
                                 {"E0409", "there is no "},
                                 {"E0409", "no known database"},
                                 {"E0408", "not supported yet"},
                                 {"E0409", "not supported yet"},
                                 {"E0411", ""},
                                 {"E0420", ""},
                                 {"E0502", ""}};

bool is_error(const Diagnostic& problem) { return problem.severity == Severity::error; }

bool is_mistake(const Diagnostic& problem) {
  return is_error(problem) && std::ranges::none_of(kAbsences, [&](const Absence& absence) {
           return problem.code == absence.code &&
                  problem.what.find(absence.words) != std::string::npos;
         });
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

std::string_view stood_in_for(const Diagnostic& problem) {
  const std::string_view what = problem.what;
  for (const std::string_view ending : kEndings)
    if (what.ends_with(ending)) return what.substr(0, what.size() - ending.size());
  return {};
}

}  // namespace drom
