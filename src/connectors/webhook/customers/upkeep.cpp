#include "connectors/webhook/customers/upkeep.hpp"

#include "base/text.hpp"
#include "connectors/webhook/customers/erasure.hpp"

namespace drom::webhooks {
namespace {

constexpr int64_t kRowsPerStep = 1000;
constexpr milliseconds kTidyEvery{10'000};
constexpr milliseconds kTidyAgain{10};
constexpr milliseconds kSealEvery = std::chrono::hours(1);
constexpr milliseconds kSweepEvery = std::chrono::hours(1);
constexpr milliseconds kUpkeepStop{2000};

}  // namespace

Upkeep::Upkeep(Service& service)
    : service_(service),
      tables_(service.tables()),
      writing_(service.shard().clock, service.shard().log,
               {.round = [this] { return do_chores(); },
                .category = tables_.queue(),
                .failure = "the state of an endpoint cannot be stored: ",
                .final_round = true}),
      tidying_(service.shard().clock, service.shard().log,
               {.round = [this] { return tidy(); },
                .retry = kTidyEvery,
                .category = tables_.queue(),
                .failure = "old attempts cannot be deleted, or secrets not encrypted: "}),
      tasks_(service.shard().io, service.shard().clock, service.shard().log) {}

void Upkeep::add(Chore chore) {
  chores_.push_back(std::move(chore));
  writing_.wake();
}

void Upkeep::start() {
  tasks_.spawn(tables_.queue(), writing_.run());
  tasks_.spawn(tables_.queue(), tidying_.run());
}

async<> Upkeep::stop() {
  writing_.stop();
  tidying_.stop();
  co_await tasks_.stop(kUpkeepStop, milliseconds::max());
}

async<Result<milliseconds>> Upkeep::do_chores() {
  while (!chores_.empty()) {
    const Result<void> written = co_await run(chores_.front());
    Chore chore = std::move(chores_.front());
    chores_.pop_front();
    if (written && chore.done) chore.done();
    if (written) continue;
    chores_.push_back(std::move(chore));
    co_return written.error();
  }
  co_return milliseconds::max();
}

async<Result<void>> Upkeep::run(Chore& chore) {
  const Shard& shard = service_.shard();
  UnitOfWork unit;
  durable::use_read_committed(unit, tables_.database());
  Exchange member;
  member.unit = &unit;
  const Result<std::vector<sql::Rows>> done =
      co_await sql::execute_all(member, tables_.database(), chore.commands);
  if (!done) co_return done.error();
  const bool changed = done->front().affected > 0;
  if (chore.notice && changed) {
    const Result<void> written = co_await service_.write(*chore.notice, unit);
    if (!written) co_return written;
  }
  const Result<void> committed = co_await unit.commit();
  if (!committed) co_return committed;
  if (changed && !chore.warning.empty()) shard.log.warn(tables_.queue(), chore.warning);
  service_.queue().announce(nullptr);
  co_return committed;
}

async<Result<milliseconds>> Upkeep::tidy() {
  Result<void> ready = co_await service_.prepare();
  if (ready) ready = co_await guard();
  if (!ready) co_return ready.error();
  const Result<bool> more_old = co_await purge();
  if (!more_old) co_return more_old.error();
  const Result<bool> more_plain = co_await seal();
  if (!more_plain) co_return more_plain.error();
  const Result<bool> more_left = co_await sweep();
  if (!more_left) co_return more_left.error();
  co_return *more_old || *more_plain || *more_left
      ? kTidyAgain
      : std::min(kTidyEvery, service_.settings().retention);
}

async<Result<void>> Upkeep::guard() {
  Exchange nobody;
  const Result<void> checked = co_await service_.guard().check(nobody);
  const std::string& objection = service_.guard().objection();
  if (std::exchange(objection_, objection) != objection && !objection.empty())
    service_.shard().log.error(tables_.queue(), objection);
  co_return checked;
}

// Erases the logs of deleted endpoints: of those that this process knows of, or else one step of a
// pass over the whole log, at the start and each hour.
async<Result<bool>> Upkeep::sweep() {
  const SteadyTime now = service_.shard().clock.steady();
  const bool known = !service_.deleted.empty() && service_.deleted.front().first <= now;
  if (!known && now < sweep_at_) co_return false;
  Exchange nobody;
  std::vector<int64_t> suspects;
  if (known) {
    suspects.emplace_back(service_.deleted.front().second);
  } else {
    const Result<std::map<int64_t, std::string>> logged =
        co_await logged_endpoints(tables_, nobody, swept_up_to_);
    if (!logged) co_return logged.error();
    for (const auto& [endpoint, customer] : *logged) suspects.emplace_back(endpoint);
  }
  const Result<std::vector<int64_t>> gone = co_await deleted_among(tables_, nobody, suspects);
  if (!gone) co_return gone.error();
  for (const int64_t endpoint : *gone) {
    Result<bool> all = co_await erase_backlog(tables_, nobody, endpoint, kRowsPerStep);
    if (all && *all) all = co_await erase_log(tables_, nobody, endpoint, kRowsPerStep);
    if (!all) co_return all;
    if (!*all) co_return true;
  }
  if (known) service_.deleted.pop_front();
  if (!known) swept_up_to_ = suspects.empty() ? 0 : suspects.back();
  if (suspects.empty()) sweep_at_ = now + kSweepEvery;
  co_return !suspects.empty();
}

// Attempts are logged nearly in the order of their times, so these need no index.
async<Result<bool>> Upkeep::purge() {
  const int64_t now = stored_time(service_.now());
  const int64_t oldest = now - service_.settings().retention.count();
  Exchange nobody;
  durable::Trip look = tables_.trip(nobody);
  look.add(tables_.text(
               "SELECT max(seq), count(*) FROM (SELECT seq, sent_at FROM {attempts} ORDER BY seq "
               "{LIMIT $2}) AS t WHERE sent_at < $1"),
           {oldest, kRowsPerStep});
  look.add(
      tables_.text("SELECT max(expires_at), count(*) FROM (SELECT expires_at FROM {links} WHERE "
                   "expires_at < $1 ORDER BY expires_at {LIMIT $2}) AS t"),
      {now, kRowsPerStep});
  const Result<std::vector<List>> found = co_await tables_.read(nobody, std::move(look));
  if (!found) co_return found.error();
  const List& old = found->front();
  const List& expired = found->back();
  if (old[0].is_null() && expired[0].is_null()) co_return false;
  durable::Trip deletes = tables_.trip(nobody);
  if (!old[0].is_null())
    deletes.add(tables_.text("DELETE FROM {attempts} WHERE seq <= $1 AND sent_at < $2"),
                {old[0], oldest});
  if (!expired[0].is_null())
    deletes.add(tables_.text("DELETE FROM {links} WHERE expires_at <= $1"), List(1, expired[0]));
  const Result<std::vector<sql::Rows>> done =
      co_await tables_.database().execute_all(std::move(deletes.commands));
  if (!done) co_return done.error();
  co_return 2 * std::max(sql::integer(old[1]), sql::integer(expired[1])) > kRowsPerStep;
}

// One page of a pass over all endpoints, at the start, for a new key, and each hour.
async<Result<bool>> Upkeep::seal() {
  const Result<std::shared_ptr<const Keyring>> found = co_await service_.keyring();
  if (!found) co_return found.error();
  const Keyring& keyring = **found;
  const SteadyTime now = service_.shard().clock.steady();
  const bool new_key = std::exchange(sealed_with_, keyring.prefix()) != keyring.prefix();
  if (new_key) sealed_up_to_ = 0;
  if (keyring.empty() || (!new_key && now < seal_at_)) co_return false;
  seal_at_ = now;
  Exchange nobody;
  List params{sealed_up_to_, kRowsPerStep};
  const Result<std::vector<List>> rows = co_await tables_.read(
      nobody, std::string(EndpointRow::kSelect) + "WHERE seq > $1 ORDER BY seq {LIMIT $2}",
      std::move(params));
  if (!rows) co_return rows.error();
  int64_t locked = 0;
  for (const List& columns : *rows) {
    const EndpointRow row = service_.read_row(columns, keyring);
    if (row.locked) ++locked;
    // A transaction for each row, which cannot deadlock with one of the application.
    if (std::vector<sql::Command> writes = row.seal(tables_, keyring, true); !writes.empty()) {
      const Result<std::vector<sql::Rows>> done =
          co_await tables_.database().execute_all(std::move(writes));
      if (!done) co_return done.error();
      ++sealed_;
    }
    sealed_up_to_ = row.number;
  }
  if (locked > 0)
    service_.shard().log.error(tables_.queue(), "no key in encryptionKey opens the secrets of " +
                                                    counted(locked, "endpoint"));
  if (std::ssize(*rows) == kRowsPerStep) co_return true;
  if (sealed_ > 0)
    service_.shard().log.info(tables_.queue(), "the secrets of " + counted(sealed_, "endpoint") +
                                                   " are now encrypted with the first key");
  sealed_up_to_ = sealed_ = 0;
  seal_at_ = now + kSealEvery;
  co_return false;
}

}  // namespace drom::webhooks
