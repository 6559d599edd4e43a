// The named targets of sends inside transactions. A data source that stores such sends in an outbox
// stores the name with the message, and the sendCaptured step looks up the producer. Only endpoints
// declared in routes are listed, so a row cannot select any other target. Load time, then event
// loop thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "drom/spi/build_context.hpp"

namespace drom {

class SendTargets {
 public:
  static SendTargets& of(BuildContext& context);

  // Registers an outbox for sends; target names must then be unique. False if another data source
  // already uses this outbox name.
  bool keep(const std::string& outbox) { return kept_.insert(outbox).second; }
  bool keeps_sends() const { return !kept_.empty(); }
  // Registers a producer under `name`. Duplicates are reported if any outbox stores sends.
  void add(const std::string& name, Producer& producer, const Location& where,
           Diagnostics& diagnostics);
  Producer* find(std::string_view name) const;
  // Records the options of a target that are evaluated for each message.
  void note_expressions(const std::string& name, const std::string& uri,
                        const std::vector<OptionText>& parameters, BuildContext& context);
  // Their text, so that a stored send can keep the properties and variables that they read.
  std::string_view expressions(std::string_view name) const;

 private:
  std::set<std::string> kept_;
  std::map<std::string, Producer*, std::less<>> producers_;
  std::map<std::string, std::string, std::less<>> expressions_;
};

}  // namespace drom
