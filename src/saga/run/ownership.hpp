// Which sagas of a service this program runs. Another program on the database can have a bean and
// routes of the same names, so a program takes only the sagas that it defines or lists as retired.
// Filled at load time; event loop thread only.
#pragma once

#include <set>

#include "saga/store/store.hpp"
#include "spi/route_graph.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {

class Ownership {
 public:
  explicit Ownership(const RouteGraph& graph) : graph_(graph) {}

  // The name of a saga, or a retired one.
  void add(const std::string& name) { names_.insert(name); }
  void add(const SagaStep& block);
  // Call it after the routes are built.
  void resolve();

  // What a saga that a block of this route begins has in its column `options`. A route without an id
  // has a number that changes with its position and that other programs have too. Its sagas carry
  // the source of the route instead.
  Value mark_of(const std::string& route) const;

  bool owns(const Record& record) const;
  // False if no saga of this name can be owned.
  bool may_own(const std::string& name, bool is_block) const;
  // An SQL condition on the column `name`; appends its parameters. With `blocks` it is may_own(),
  // and also needs the column `definition`.
  enum class Rows : uint8_t { named, blocks };
  std::string condition(const sql::Syntax& syntax, Rows rows, List& params) const;
  // The same in all processes that own the same sagas.
  std::string fingerprint() const;
  const std::set<std::string>& block_keys() const { return block_keys_; }

 private:
  const RouteGraph& graph_;
  std::set<std::string> names_;
  std::set<std::string> block_routes_, block_keys_, block_sources_;
  std::map<std::string, Value> marks_;  // by numbered route
};

// Appends a parameter and returns its placeholder.
std::string bind_text(const sql::Syntax& syntax, const std::string& text, List& params);

}  // namespace drom::saga
