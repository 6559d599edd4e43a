#include "saga/run/correlation.hpp"

#include <algorithm>
#include <set>

#include "durable/stored_message.hpp"
#include "saga/run/node.hpp"
#include "saga/store/tables.hpp"
#include "spi/former_key.hpp"

namespace drom::saga {
namespace {

constexpr const char* kFirstInput = R"(SELECT s.created_at, t.input
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq = 0
WHERE s.service = $1{text} AND s.name = $2{text} AND {EXACT s.correlation = $3{text}})";

constexpr const char* kEarlySignals = R"(SELECT correlation, event, message_id FROM drom_saga_event
WHERE service = $1{text} AND name = $2{text} AND correlation IN ($3{text}, $4{text}))";
constexpr const char* kMoveSignal = R"(UPDATE drom_saga_event SET correlation = $4{text}
WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}}
  AND event = $5{text} AND message_id = $6{text})";

constexpr size_t kKeysInStatement = 16;
constexpr const char* kAmong =
    "SELECT correlation FROM drom_saga WHERE service = $1{text} AND name = $2{text} AND correlation "
    "IN ($3{text}, $4{text}, $5{text}, $6{text}, $7{text}, $8{text}, $9{text}, $10{text}, $11{text}, "
    "$12{text}, $13{text}, $14{text}, $15{text}, $16{text}, $17{text}, $18{text})";

// Those of `keys` that have a saga.
async<Result<std::set<std::string>>> stored_among(Node& node, const std::string& name,
                                                  const std::set<std::string>& keys,
                                                  UnitOfWork* unit) {
  std::vector<sql::Command> commands;
  for (auto key = keys.begin(); key != keys.end();) {
    List params{node.options.service, name};
    for (size_t i = 0; i < kKeysInStatement; ++i)
      params.emplace_back(key == keys.end() ? *keys.begin() : *key++);
    commands.push_back(node.store.command(kAmong, std::move(params)));
  }
  const Result<std::vector<sql::Rows>> found = co_await node.store.run(std::move(commands), unit);
  if (!found) co_return found.error();
  std::set<std::string> out;
  for (const sql::Rows& rows : *found)
    for (const List& row : rows.rows)
      if (keys.contains(row[0].to_text())) out.insert(row[0].to_text());
  co_return out;
}

// False also for a saga that has ended, whose tenant is unknown.
async<Result<bool>> is_shared(Node& node, const std::string& name, const std::string& key,
                              UnitOfWork* unit) {
  const sql::Command select = node.store.command(kFirstInput, {node.options.service, name, key});
  const Result<sql::Rows> found = co_await node.store.query(select, unit);
  if (!found) co_return found.error();
  if (found->rows.empty()) co_return false;
  const Result<Exchange> first = durable::restore_message(found->rows.front()[1].raw());
  co_return first&& FormerKey::is_shared(*first);
}

// Signals that have come without a tenant and before their saga go to the first saga with their key.
async<Result<void>> adopt_signals(Node& node, const std::string& name, const std::string& from,
                                  const std::string& to, const sql::Rows& signals,
                                  UnitOfWork* unit) {
  std::vector<sql::Command> moves;
  for (const List& row : signals.rows) {
    const List twin{to, row[1], row[2]};
    if (row[0].raw() == from && std::ranges::count(signals.rows, twin) == 0)
      moves.push_back(
          node.store.command(kMoveSignal, {node.options.service, name, from, to, row[1], row[2]}));
  }
  if (moves.empty()) co_return Result<void>();
  const Result<std::vector<sql::Rows>> moved = co_await node.store.run(std::move(moves), unit);
  co_return moved ? Result<void>() : moved.error();
}

}  // namespace

Result<std::string> checked_correlation(const Exchange& exchange, std::string written,
                                        const std::string& what) {
  const Result<void> fits = check_key(written.empty() ? "" : tenant_key(exchange, written), what);
  if (!fits) return fits.error();
  return written;
}

async<Result<std::string>> own_correlation(Node& node, std::string name, std::string written,
                                           const Exchange& exchange, bool starts) {
  const std::optional<FormerKey> former = starts || node.tenants.places.empty()
                                              ? FormerKey::of(exchange, written)
                                              : FormerKey::addressed(exchange, written);
  const std::string current = tenant_key(exchange, std::move(written));
  if (!former) co_return current;
  std::vector<sql::Command> selects{
      node.store.command(kFirstInput, {node.options.service, name, former->key})};
  if (starts)
    selects.push_back(
        node.store.command(kEarlySignals, {node.options.service, name, former->key, current}));
  const Result<std::vector<sql::Rows>> found =
      co_await node.store.run(std::move(selects), exchange.unit);
  if (!found) co_return found.error();
  if (found->front().rows.empty()) {
    Result<void> adopted;
    if (starts)
      adopted =
          co_await adopt_signals(node, name, former->key, current, found->back(), exchange.unit);
    co_return adopted ? Result<std::string>(current) : adopted.error();
  }
  const List& row = found->front().rows.front();
  // An ended saga has no input.
  const Result<Exchange> first = durable::restore_message(row[1].raw());
  const WallTime begun{milliseconds(sql::integer(row[0]))};
  const bool shared = !starts && tenant_of(exchange) && first && FormerKey::is_shared(*first);
  if (!shared && !former->owns(first ? &*first : nullptr, begun)) co_return current;
  const Address address{node.options.service, name, current};
  const Result<Store::Summary> later = co_await node.store.find(address, exchange.unit);
  if (!later) co_return later.error();
  co_return later->id.empty() ? former->key : current;
}

async<Result<std::string>> addressed_correlation(Node& node, std::string name, std::string written,
                                                 const Exchange& exchange) {
  if (tenant_of(exchange) || node.tenants.places.empty())
    co_return co_await own_correlation(node, std::move(name), std::move(written), exchange, false);
  // Another process can have begun the saga for a tenant that this one has not seen yet.
  for (const bool anew : {false, true}) {
    std::set<std::string> keys{written};
    for (const TenantSources::Lister& of_source : node.tenants.places) {
      const Result<std::vector<std::string>> places = co_await of_source(anew);
      if (!places) co_return places.error();
      for (const std::string& place : *places) keys.insert(place + "/" + written);
    }
    const Result<std::set<std::string>> found =
        co_await stored_among(node, name, keys, exchange.unit);
    if (!found) co_return found.error();
    if (found->size() == 1) co_return *found->begin();
    if (found->contains(written)) {
      const Result<bool> shared = co_await is_shared(node, name, written, exchange.unit);
      if (!shared) co_return shared.error();
      if (*shared) co_return written;
    }
    if (found->size() > 1)
      co_return Error(ErrorKind::data,
                      "the message has no tenant, and " + std::to_string(found->size()) +
                          " tenants have a saga '" + name + "' with its correlation",
                      "begin the correlation with the tenant's schema or database and a slash");
  }
  co_return co_await own_correlation(node, std::move(name), std::move(written), exchange, false);
}

}  // namespace drom::saga
