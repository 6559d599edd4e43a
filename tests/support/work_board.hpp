// The WorkBoard for tests: one without an engine, and that of an engine on manual time.
#pragma once

#include "spi/stored_work.hpp"
#include "support/engine_fixture.hpp"

namespace drom::testing {

class BareLifetime final : public Lifetime {
 public:
  void add_route(RouteSpec) override {}
  void on_start(std::string, std::function<async<Result<void>>()>) override {}
  void on_stop(std::string, std::function<async<>()>) override {}

 private:
  std::shared_ptr<void>& shared_slot(std::type_index type) override { return slots_[type]; }
  std::map<std::type_index, std::shared_ptr<void>> slots_;
};

// An engine with the SQLite database `db`, and an operator of its one store of a kind.
class OperatedTest : public EngineTest {
 protected:
  void database(const std::string& init, const std::string& more_beans = "") {
    yaml += "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:', init: '" +
            init + "'}}" + (more_beans.empty() ? "" : ", " + more_beans) + "]\n";
  }

  template <class T>
  T await(async<T> call) {
    std::optional<T> out;
    engine.run_now(keep(std::move(call), out));
    return std::move(out.value());
  }
  template <class T>
  T value(async<Result<T>> call) {
    Result<T> result = await(std::move(call));
    if (!result) throw std::runtime_error(result.error().message());
    return std::move(*result);
  }

  work::StoredWork& store(const std::string& kind) {
    for (const auto& one : await(work::WorkBoard::of(engine.context()).find()).stores)
      if (one->info().kind == kind) return *one;
    throw std::runtime_error("no store of the kind " + kind);
  }
  // The first column of the first row.
  std::string ask(const std::string& select) {
    return send("sql:" + select + "?outputType=SelectOne").message.body.to_text();
  }

 private:
  template <class T>
  static async<> keep(async<T> call, std::optional<T>& out) {
    out = co_await std::move(call);
  }
};

}  // namespace drom::testing
