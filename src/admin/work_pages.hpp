// Reads stored work for the admin API: counts, pages, dead letters by cause, and timelines. Home
// thread only.
#pragma once

#include <set>

#include "admin/api_json.hpp"
#include "admin/api_spec.hpp"
#include "drom/sql/database.hpp"

namespace drom::admin {

struct NamedStore {
  std::string id;
  std::shared_ptr<work::StoredWork> work;
};

struct Filter {
  static Filter of(const Arguments& given);
  work::Query query;
  std::string cause{};
  std::string state{};  // the store's own word
};

std::vector<sql::Database*> databases_of(Engine& engine);

class WorkPages {
 public:
  WorkPages(Engine& engine, const Presenter& show) : engine_(engine), show_(show) {}

  async<Result<Value>> stores(Arguments given) const;
  async<Result<Value>> items(Arguments given) const;
  async<Result<Value>> item(Arguments given) const;
  async<Result<Value>> summary(Arguments given) const;
  async<Result<Value>> record(Arguments given) const;
  async<Result<Value>> dead_letters(Arguments given) const;
  async<Result<Value>> timeline(Arguments given) const;

  async<Result<NamedStore>> store(std::string id) const;
  // One page of the store, without the items of other causes and states.
  async<Result<work::Page>> page(work::StoredWork& store, Filter filter) const;

 private:
  struct Stores {
    std::vector<NamedStore> all;
    std::vector<std::string> problems;
  };
  async<Stores> find() const;
  // A few stored keys that have `part` in them.
  async<std::set<std::string>> keys_with(const Stores& stores, std::string part) const;
  async<Result<void>> add_causes(const NamedStore& store, work::Phase phase, List& groups) const;

  Engine& engine_;
  const Presenter& show_;
};

}  // namespace drom::admin
