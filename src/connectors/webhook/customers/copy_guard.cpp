#include "connectors/webhook/customers/copy_guard.hpp"

#include "sql/dialect/catalog.hpp"

namespace drom::webhooks {
namespace {

constexpr size_t kHomeColumns = 3;

std::string place_named(std::string_view environment, std::string_view database) {
  return (environment.empty() ? "no environment"
                              : "environment '" + std::string(environment) + "'") +
         " with the database '" + std::string(database) + "'";
}

}  // namespace

CopyGuard::CopyGuard(const Tables& tables, std::optional<std::string> environment, Clock& clock)
    : tables_(tables),
      clock_(clock),
      knows_environment_(environment.has_value()),
      environment_(std::move(environment).value_or("")),
      own_name_(tables.syntax().catalog.own_name()),
      question_(tables.text("SELECT environment, place, " + own_name_ + " FROM {home}")) {}

void CopyGuard::ask(durable::Trip& trip) const { trip.add(question_, {}); }

void CopyGuard::judge(std::vector<List>& rows) {
  home_.clear();
  objection_.clear();
  if (const auto row = std::ranges::find(rows, kHomeColumns, &List::size); row != rows.end()) {
    home_ = place_named((*row)[0].raw(), (*row)[1].raw());
    if (const std::string here = place_named(
            knows_environment_ ? std::string_view(environment_) : (*row)[0].raw(), (*row)[2].raw());
        here != home_)
      objection_ = "no webhook is sent, as this can be a copy: the endpoints belong to " + home_ +
                   ", and this is " + here + " (if it is the original, or has no real customers " +
                   "any more, run `drom webhooks claim`)";
    rows.erase(row);
  }
  since_ = objection_.empty() ? kNotWaiting : std::min(since_, clock_.steady());
}

async<Result<void>> CopyGuard::read(Exchange& caller) {
  durable::Trip trip = tables_.trip(caller);
  trip.add(question_, {});
  Result<std::vector<List>> rows = co_await tables_.read(caller, std::move(trip));
  if (!rows) co_return rows.error();
  judge(*rows);
  co_return Result<void>();
}

async<Result<void>> CopyGuard::check(Exchange& caller) {
  Result<void> done = co_await read(caller);
  if (!done || !home_.empty() || environment_.empty()) co_return done;
  done = co_await write(caller, false);
  if (done) done = co_await read(caller);
  co_return done;
}

async<Result<void>> CopyGuard::write(Exchange& caller, bool anew) {
  durable::Trip trip(tables_.syntax().dialect, durable::Trip::In::open_transaction);
  trip.take_turn(tables_.queue());
  if (anew) trip.add(tables_.text("DELETE FROM {home}"), {});
  if (!environment_.empty())
    trip.add(tables_.text("INSERT INTO {home} (id, environment, place) SELECT 1, $1{text}, " +
                          own_name_ + " FROM (SELECT count(*) AS n FROM {home}) AS t WHERE n = 0"),
             List(1, environment_));
  const Result<std::vector<sql::Rows>> done =
      co_await sql::execute_all(caller, tables_.database(), std::move(trip.commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

async<Result<std::string>> CopyGuard::claim(Exchange& caller) {
  Result<void> done = co_await write(caller, true);
  if (done) done = co_await check(caller);
  if (!done) co_return done.error();
  co_return home_;
}

}  // namespace drom::webhooks
