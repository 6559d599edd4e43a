// The named targets of sends inside transactions. A data source that stores such sends in an outbox
// stores the name with the message, and the sendCaptured step looks up the producer. Only endpoints
// declared in routes are listed, so a row cannot select any other target. Load time, then event
// loop thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "spi/route_graph.hpp"

namespace drom {

class SendTargets {
 public:
  static SendTargets& of(BuildContext& context);

  // Registers an outbox for sends. False if another data source already uses this name.
  bool keep(const std::string& outbox) { return kept_.insert(outbox).second; }
  // Registers a data source whose transactions may store their sends. plan() calls `begin` if they
  // have any; it is null if the outbox exists already.
  void offer(const std::string& data_source, std::function<void()> begin) {
    offers_[data_source] = std::move(begin);
  }
  bool keeps_sends() const { return !offers_.empty(); }
  bool keeps_sends(const std::string& data_source) const { return offers_.contains(data_source); }
  // Finds the sends of transactions that write. Call it after the routes of the files are built.
  void plan(BuildContext& context);
  // True after plan() if this step computes its target in such a transaction.
  bool needs_named_target(const Scope& scope) const;
  // Registers a producer under `name`. A stored send takes the name from one that is not stored.
  void add(const std::string& name, Producer& producer, const Location& where);
  Producer* find(std::string_view name) const;
  // Records the options of a target that are evaluated for each message.
  void note_expressions(const std::string& name, const std::string& uri,
                        const std::vector<OptionText>& parameters, BuildContext& context);
  // Their text, so that a stored send can keep the properties and variables that they read. It begins
  // with kReadsAll if the target is a route.
  static constexpr std::string_view kReadsAll = "*";
  std::string_view expressions(std::string_view name) const;

 private:
  void capture(RouteGraph::Call& call, Diagnostics& diagnostics);

  std::set<std::string> kept_;
  std::map<std::string, std::function<void()>> offers_;
  std::map<const Producer*, Location> places_;
  std::set<std::string> captured_;
  std::set<std::pair<std::string, std::string>> computing_;  // route and step
  std::map<std::string, Producer*, std::less<>> producers_;
  std::map<std::string, std::string, std::less<>> expressions_;
};

}  // namespace drom
