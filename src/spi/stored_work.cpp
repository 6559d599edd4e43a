#include "spi/stored_work.hpp"

#include <algorithm>

namespace drom::work {
namespace {

constexpr std::array<std::string_view, kPhases> kPhaseNames{
    "open", "scheduled", "due", "running", "retrying", "parked", "dead", "done"};

bool same_store(const Info& a, const Info& b) {
  return a.kind == b.kind && a.name == b.name && a.source == b.source;
}

}  // namespace

std::string_view to_string(Phase phase) { return kPhaseNames.at(static_cast<size_t>(phase)); }

std::optional<Phase> parse_phase(std::string_view name) {
  for (size_t i = 0; i < kPhases; ++i)
    if (kPhaseNames.at(i) == name) return static_cast<Phase>(i);
  return std::nullopt;
}

async<Result<Value>> StoredWork::summary(Query) { co_return Value(); }

async<Result<Value>> StoredWork::record(std::string) { co_return Value(); }

WorkBoard& WorkBoard::of(Lifetime& engine) {
  return engine.shared<WorkBoard>(std::make_shared<WorkBoard>);
}

async<std::vector<std::string>> WorkBoard::warnings() const {
  std::vector<std::string> out;
  for (const auto& [name, check] : checks_) {
    const Result<void> fine = co_await check();
    if (!fine) out.push_back(name + ": " + fine.error().message());
  }
  co_return out;
}

async<WorkBoard::Found> WorkBoard::find() const {
  Found out;
  for (const auto& [name, finder] : finders_) {
    const Result<Stores> found = co_await finder();
    if (!found) {
      out.problems.push_back(name + ": " + found.error().message());
      continue;
    }
    for (const std::shared_ptr<StoredWork>& store : *found) {
      const bool known = std::ranges::any_of(
          out.stores, [&](const auto& other) { return same_store(other->info(), store->info()); });
      if (!known) out.stores.push_back(store);
    }
  }
  co_return out;
}

}  // namespace drom::work
