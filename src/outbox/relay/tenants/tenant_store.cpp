#include "outbox/relay/tenants/tenant_store.hpp"

#include "outbox/relay/tenants/noted_tenants.hpp"
#include "spi/attachments/tenant.hpp"
#include "sql/driver.hpp"

namespace drom::outbox {
namespace {

// The machine knows a row as NUMBER * kIds + ID, and its key as PLACE/KEY.
constexpr int64_t kIds = 10'000'000'000'000;
constexpr size_t kReadersMax = 32;
constexpr size_t kRowsMin = 16;  // of one tenant's read
// A request waits so long for its visits, and returns about as many rows as the route takes in that time.
constexpr milliseconds kTurn{250};
constexpr milliseconds kSilent{5000};
constexpr milliseconds kListEvery{2000};
constexpr milliseconds kPurgeEvery{60'000};
constexpr milliseconds kKeepRemoved{60'000};  // for the marks of its last rows
constexpr Backoff kVisitAgain{milliseconds(100), 2, milliseconds(5000), 0};

ReadRequest part_of(const ReadRequest& all, const Tenant& tenant, size_t max) {
  ReadRequest out{max, 0, all.untried, all.all_buckets, all.buckets, {}, {}, {}};
  const std::string prefix = tenant.place + "/";
  for (const std::string& key : all.busy_keys)
    if (key.starts_with(prefix)) out.busy_keys.push_back(key.substr(prefix.size()));
  for (const int64_t id : all.busy_ids)
    if (id / kIds == tenant.number) out.busy_ids.push_back(id % kIds);
  return out;
}

async<Result<milliseconds>> recheck_tenants(Tenants& tenants) {
  co_await tenants.recheck();
  co_return kTurn;
}

void add_figures(const Tenants& tenants, Samples& out, Labels labels) {
  out.add(labels, {{"drom_outbox_tenants", "Tenants that the relay knows.", tenants.all().size()}});
  labels.emplace_back("tenant", "");
  for (const auto& [place, tenant] : tenants.all()) {
    if (tenant->trouble().empty()) continue;
    labels.back().second = place;
    out.add(labels, {{"drom_outbox_tenant_down",
                      "1 for a tenant that cannot be served; the others are left out.", 1}});
  }
}

}  // namespace

TenantStore::TenantStore(const OutboxServices& services, const OutboxOptions& options,
                         StoreOptions model, Relay relay)
    : s_(services),
      options_(options),
      model_(std::move(model)),
      relay_(std::move(relay)),
      leases_(s_.database, tenants_.resource(), model_.owner),
      work_(s_.clock, s_.log, {.round = [this] { return find_work(); }}),
      listing_(s_.clock, s_.log,
               {.round = [this] { return find_tenants(); },
                .retry = kListEvery,
                .category = options.uri,
                .failure = "the known tenants are served on"}),
      checks_(s_.clock, s_.log, {.round = [this] { return recheck_tenants(tenants_); }}) {
  leases_.bind_to_server();
  model_.leases = &leases_;
}

async<Result<void>> TenantStore::open() {
  Result<void> ready = co_await sql::prepare_leases(s_.database, options_.create_table);
  if (ready) ready = co_await leases_.check_releases();
  if (!ready) co_return ready;
  co_return co_await tenants_.refresh();
}

void TenantStore::start() {
  tenants_.watched = true;
  for (PeriodicTask* const task : {&work_, &listing_, &checks_}) relay_.spawn(task->run());
  if (!s_.board) return;
  s_.board->add(this, {.labels = {{"outbox", options_.uri}},
                       .read = [this](Samples& out, Labels labels, int nth) {
                         if (nth > 1) labels.emplace_back("relay", std::to_string(nth));
                         add_figures(tenants_, out, std::move(labels));
                       }});
}

void TenantStore::stop() {
  for (PeriodicTask* const task : {&work_, &listing_, &checks_}) task->stop();
  if (s_.board) s_.board->remove(this);
}

void TenantStore::close() {
  tenants_.watched = false;
  for (const auto& [number, served] : std::exchange(served_, {})) served->tenant->failure.clear();
}

async<Result<milliseconds>> TenantStore::find_tenants() {
  const Result<void> listed = co_await tenants_.refresh();
  if (!listed) co_return listed.error();
  // An open connection would keep the database from being dropped. A late mark opens it again.
  for (const auto all = served_; const auto& [number, served] : all)
    if (served->tenant->removed && served->tenant->own && !served->visited)
      co_await served->tenant->own->close();
  const SteadyTime now = s_.clock.steady();
  std::erase_if(served_, [&](const auto& one) {
    return one.second->tenant->removed && one.second->visit_at + kKeepRemoved < now;
  });
  for (const auto& [place, tenant] : tenants_.all())
    if (!served_.contains(tenant->number))
      served_[tenant->number] = std::make_shared<Served>(Served{tenant});
  for (const auto& [number, served] : served_)
    if (served->visited && served->visit_at + kSilent < now)
      tenants_.note(*served->tenant, served->tenant->failure, "its table does not answer");
  const Result<void> noted = co_await note_changes();
  if (!noted) co_return noted.error();
  co_return kListEvery;
}

async<Result<void>> TenantStore::note_changes() {
  std::set<std::string> places;
  for (const auto& [place, tenant] : tenants_.all())
    if (tenant->database) places.insert(place);
  if (noted_ == places) co_return Result<void>();
  const Result<void> noted =
      co_await note_tenants(s_.database, tenants_.resource(), options_.tenants.databases, places);
  if (noted) noted_ = std::move(places);
  co_return noted;
}

async<Result<milliseconds>> TenantStore::find_work() {
  const SteadyTime began = s_.clock.steady();
  const Tenants::Found due = [this](const TenantPtr& tenant, int64_t) {
    ServedPtr& served = served_[tenant->number];
    if (!served) served = std::make_shared<Served>(Served{tenant});
    served->due_at = {};
    relay_.wake();
  };
  // The leases tell of a data source that is away.
  [[maybe_unused]] const Result<void> swept = co_await tenants_.sweep(tenants_.has_due(), due);
  const auto took = std::chrono::ceil<milliseconds>(s_.clock.steady() - began);
  co_return std::max(options_.policy.poll_max - took, options_.policy.poll_max / 2);
}

async<LeaseAnswer> TenantStore::lease(LeaseRequest request, Error* failure) {
  if (!request.release.empty()) co_await store_marks(kTurn);
  const SteadyTime asked = s_.clock.steady();
  // Asked first: if another server does the update, that changes the tokens.
  const sql::Command which{
      "SELECT concat(" + Syntax::of(s_.database.dialect()).stores.server_number() + ", '')", {}};
  Result<sql::Rows> server = sql::Rows();
  if (options_.tenants.databases) server = co_await sql::run_lease(s_.database, which);
  Result<LeaseAnswer> granted = server ? Error() : server.error();
  if (server)
    granted =
        co_await leases_.update(std::move(request), model_.lease, sql::Leases::Takeover::expired);
  if (!granted) *failure = granted.error();
  LeaseAnswer answer = granted ? std::move(*granted) : LeaseAnswer();
  answer.asked = asked;
  if (!answer.ok) co_return answer;
  if (!server->rows.empty()) server_ = server->rows[0][0].to_text();
  const auto before = std::exchange(tokens_, {});
  for (const Holding& held : answer.held) tokens_.at(static_cast<size_t>(held.bucket)) = held.token;
  if (tokens_ == before) co_return answer;
  for (const auto& [number, served] : served_)
    if (!std::exchange(served->rows, {}).empty()) served->due_at = {};
  work_.wake();
  co_return answer;
}

async<LeaseAnswer> TenantStore::leave(Error* failure) {
  co_await store_marks(4 * kTurn);
  LeaseAnswer answer;
  answer.asked = s_.clock.steady();
  const Result<void> left = co_await leases_.leave();
  answer.ok = left.ok();
  if (!left) *failure = left.error();
  co_return answer;
}

template <class Mark>
void TenantStore::hand_out(std::vector<Mark> marks, std::vector<Mark> DataTrip::* list) {
  for (Mark& mark : marks) {
    const auto served = served_.find(mark.id / kIds);
    if (served == served_.end()) continue;
    mark.id %= kIds;
    if constexpr (requires { mark.key; }) mark.key.erase(0, mark.key.find('/') + 1);
    (served->second->marks.*list).push_back(std::move(mark));
  }
}

bool TenantStore::can_visit(const Served& served) const {
  return !served.visited && served.tenant->unreadable.empty() &&
         served.visit_at <= s_.clock.steady();
}

// Those first that have waited longest. The relay with the first bucket also begins one purge a second.
std::vector<TenantStore::ServedPtr> TenantStore::choose_readers(const ReadRequest& read) {
  const SteadyTime now = s_.clock.steady();
  const bool purges = options_.policy.purge_max > 0 && now >= purge_at_ &&
                      (read.all_buckets || std::ranges::count(read.buckets, 0) > 0);
  std::vector<ServedPtr> out;
  Served* oldest = nullptr;
  for (const auto& [number, served] : served_) {
    if (served->tenant->removed || !can_visit(*served)) continue;
    if (served->due_at <= now && served->rows.empty()) out.push_back(served);
    if (!oldest || served->purge_at < oldest->purge_at) oldest = served.get();
  }
  if (purges && oldest && oldest->purge_at <= now) {
    oldest->purges = true;
    oldest->purge_at = now + kPurgeEvery;
    purge_at_ = now + std::chrono::seconds(1);
  }
  std::ranges::sort(out, {}, [](const ServedPtr& one) { return one->visit_at; });
  if (out.size() <= kReadersMax) return out;
  out.resize(kReadersMax);
  relay_.wake();
  return out;
}

void TenantStore::begin_visit(const ServedPtr& served, std::optional<ReadRequest> read) {
  const bool has_marks = !served->marks.sent.empty() || !served->marks.failed.empty();
  if (!can_visit(*served) || (!read && !has_marks && !served->purges)) return;
  DataTrip trip = std::exchange(served->marks, {});
  // The next owner of a bucket sends its rows again, and no fence guards another database.
  const auto is_late = [this](const auto& mark) {
    return tokens_.at(static_cast<size_t>(mark.bucket)) != mark.token;
  };
  std::erase_if(trip.sent, is_late);
  std::erase_if(trip.failed, is_late);
  if (std::exchange(served->purges, false)) trip.purge = options_.policy.purge_max;
  if (!read && trip.sent.empty() && trip.failed.empty() && trip.purge == 0) return;
  if (read) served->due_at = SteadyTime::max();
  trip.read = std::move(read);
  served->visited = true;
  served->server = server_;
  served->visit_at = s_.clock.steady();
  relay_.spawn(visit(served, std::move(trip)));
}

async<Result<void>> TenantStore::prepare(Served& served) {
  const Tenant& tenant = *served.tenant;
  if (const auto check = OutboxSql::of(Syntax::of(s_.database.dialect())).check_table) {
    const Result<void> fits = co_await check(*tenant.database, tenant.shape.table);
    if (!fits) co_return fits;
  }
  StoreOptions options = model_;
  options.shape = tenant.shape;
  options.shape.read_bytes = 4 * kBytesPerRead / kReadersMax;
  options.server = &served.server;
  served.store = make_sql_store(*tenant.database, s_.clock, std::move(options));
  co_return Result<void>();
}

async<> TenantStore::visit(ServedPtr served, DataTrip trip) {
  Tenant& tenant = *served->tenant;
  const auto tokens = tokens_;
  Result<void> ready;
  if (tenant.own) ready = co_await tenant.own->open();
  if (ready && !served->store) ready = co_await prepare(*served);
  Error failure = ready ? Error() : ready.error();
  relay::DataAnswer answer;
  if (ready) answer = co_await served->store->data(trip, &failure);
  for (RelayRow& row : answer.rows) {
    if (row.id < 0 || row.id >= kIds) {
      failure = Error(ErrorKind::config, "its ids are not between 0 and " + std::to_string(kIds));
      answer.ok = false;
    }
    row.id = row.id % kIds + tenant.number * kIds;
    if (!row.key.empty()) row.key = tenant.place + "/" + row.key;
  }
  const SteadyTime now = s_.clock.steady();
  served->visited = false;
  served->failures = answer.ok ? 0 : served->failures + 1;
  if (served->failures != 1)
    tenants_.note(tenant, tenant.failure, answer.ok ? "" : failure.message());
  if (answer.ok) {
    refused_ += answer.refused;
    purged_ += answer.purged;
    served->purges = answer.purge_on;
    for (const FailedMark& mark : trip.failed)
      served->due_at = std::min(served->due_at, served->visit_at + mark.delay);
    const bool left_some = trip.read && (trip.read->untried || !trip.read->busy_keys.empty());
    if (left_some || !answer.rows.empty()) served->due_at = {};
    if (trip.read && tokens == tokens_) served->rows = std::move(answer.rows);
  } else {
    DataTrip& kept = served->marks;
    kept.sent.insert(kept.sent.begin(), trip.sent.begin(), trip.sent.end());
    kept.failed.insert(kept.failed.begin(), trip.failed.begin(), trip.failed.end());
    served->due_at = {};
    served->visit_at = now + kVisitAgain.delay(served->failures, 0);
  }
  visit_ended_.ring_all();
  if (!awaiting_ && answer.ok) relay_.wake();
}

// For those that have begun since then, unless the tenant's last one has failed.
async<> TenantStore::await_visits(SteadyTime since, milliseconds patience) {
  const SteadyTime end = s_.clock.steady() + patience;
  const auto is_awaited = [since](const auto& one) {
    return one.second->visited && one.second->visit_at >= since && one.second->failures == 0;
  };
  awaiting_ = true;
  while (s_.clock.steady() < end && std::ranges::any_of(served_, is_awaited))
    co_await visit_ended_.wait(s_.clock, std::chrono::ceil<milliseconds>(end - s_.clock.steady()));
  awaiting_ = false;
}

// Twice, because a tenant can get marks during a visit.
async<> TenantStore::store_marks(milliseconds patience) {
  for (int round = 0; round < 2; ++round) {
    for (const auto& [number, served] : served_) begin_visit(served, std::nullopt);
    co_await await_visits(s_.clock.steady() - kSilent, patience);
  }
}

async<relay::DataAnswer> TenantStore::data(DataTrip trip, Error* /*failure*/) {
  const SteadyTime began = s_.clock.steady();
  hand_out(std::move(trip.sent), &DataTrip::sent);
  hand_out(std::move(trip.failed), &DataTrip::failed);
  if (trip.read) {
    const auto took = std::chrono::ceil<milliseconds>(began - handed_at_) + milliseconds(1);
    const auto rows = static_cast<size_t>(static_cast<int64_t>(handed_) * kTurn / took);
    const size_t max = std::min(std::max(rows, 4 * kRowsMin), trip.read->max);
    const std::vector<ServedPtr> readers = choose_readers(*trip.read);
    for (const ServedPtr& served : readers)
      begin_visit(served, part_of(*trip.read, *served->tenant,
                                  std::max(std::min(kRowsMin, max), max / readers.size())));
  }
  for (const auto& [number, served] : served_) begin_visit(served, std::nullopt);
  co_await await_visits(began, kTurn);
  relay::DataAnswer answer;
  answer.ok = true;
  answer.refused = std::exchange(refused_, 0);
  answer.purged = std::exchange(purged_, 0);
  if (!trip.read) co_return answer;
  std::vector<std::vector<RelayRow>> parts;
  for (const auto& [number, served] : served_)
    if (!served->rows.empty()) parts.push_back(std::exchange(served->rows, {}));
  std::ranges::sort(parts, {}, [](const auto& rows) { return rows.size(); });  // quiet ones first
  for (std::vector<RelayRow>& rows : parts)
    std::ranges::move(rows, std::back_inserter(answer.rows));
  handed_ = answer.rows.size();
  handed_at_ = s_.clock.steady();
  co_return answer;
}

Result<Exchange> TenantStore::restore(RelayRow row) const {
  const auto served = served_.find(row.id / kIds);
  if (served == served_.end()) return Error(ErrorKind::transient, "its tenant is gone");
  std::string sequence = std::move(row.key);
  row.id %= kIds;
  Result<Exchange> out = outbox::restore(std::move(row), StoredTenant::ignored);
  if (!out) return out;
  out->sequence = std::move(sequence);
  for (const char* const name : {"tenant", "outbox.tenant"})
    out->message.headers.set(name, served->second->tenant->name);
  if (options_.tenants.own_keys)
    set_tenant(
        *out, std::make_shared<OwnTenant>(OwnTenant{
                  served->second->tenant->place, options_.tenants.own_sql ? s_.database.name() : "",
                  tenants_.all().size() == 1}));
  return out;
}

async<Result<Backlog>> TenantStore::backlog(GivenUp& lost) {
  std::vector<TenantPtr> some;
  const Tenants::Found keep = [&some](const TenantPtr& one, int64_t) { some.push_back(one); };
  const Result<void> swept = co_await tenants_.sweep(Tenants::has_unsent(), keep);
  if (!swept) co_return swept.error();
  Backlog out;
  for (const TenantPtr& tenant : some) {
    const Result<Backlog> one = co_await outbox::backlog(*tenant->database, tenant->shape);
    const Result<GivenUp> ended = co_await given_up(*tenant->database, tenant->shape);
    if (!one || !ended) continue;
    out.due += one->due;
    out.unsent += one->unsent;
    out.oldest = std::max(out.oldest, one->oldest);
    out.oldest_unsent = std::max(out.oldest_unsent, one->oldest_unsent);
    lost.dead += ended->dead;
    lost.parked += ended->parked;
  }
  co_return out;
}

}  // namespace drom::outbox
