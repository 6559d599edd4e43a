// The tables of all tenants as one store of work. A sweep finds those that are worth asking. Pages go
// from tenant to tenant, and an order is one transaction for each.
#include "base/text.hpp"
#include "outbox/relay/tenants/tenants.hpp"

namespace drom::outbox {
namespace {

// 1: the newest rows have the text $1. 2: older rows were not looked at.
constexpr const char* kHasText =
    "CASE WHEN EXISTS (SELECT 1 FROM (SELECT {key} AS k, t.event_id FROM {0} AS t ORDER BY t.id "
    "DESC {LIMIT 10000}) AS x WHERE $1{text} IN (x.k, x.event_id)) THEN 1 "
    "WHEN (SELECT max(id) - min(id) FROM {0}) >= 10000 THEN 2 END";

// "a:b" gives a and b, and "b" gives "" and b.
std::pair<std::string, std::string> cut_at_colon(const std::string& text) {
  const size_t colon = text.find(':');
  return {text.substr(0, colon == kNone ? 0 : colon), text.substr(colon + 1)};
}

void name_item(const Tenant& tenant, work::Item& item) {
  item.id = tenant.place + ":" + item.id;
  item.columns.set("id", item.id);
  if (item.wait.item.empty()) return;
  item.wait.item = tenant.place + ":" + item.wait.item;
  item.columns.set("waits_for", item.wait.item);
}

class TenantWork final : public work::StoredWork {
 public:
  TenantWork(const OutboxServices& services, WorkTable model)
      : s_(services),
        model_(std::move(model)),
        info_(OutboxWork(s_.database, s_.clock, model_).info()) {}

  const work::Info& info() const override { return info_; }

  async<Result<work::Counts>> count() override {
    const Result<Ranked> some = co_await rank(Tenants::has_unsent());
    if (!some) co_return some.error();
    work::Counts out;
    out.partial.at(static_cast<size_t>(work::Phase::done)) = true;
    for (const auto& [position, tenant] : *some) {
      OutboxWork table = work_of(*tenant);
      const Result<work::Counts> one = co_await table.count();
      if (!one) {
        out.trouble = "tenant " + tenant->place + ": " + one.error().what;
        continue;
      }
      for (size_t i = 0; i + 1 < work::kPhases; ++i) {
        out.of.at(i) = std::min(work::kCountMax, out.of.at(i) + one->of.at(i));
        out.partial.at(i) = out.partial.at(i) || one->partial.at(i);
      }
      if (one->oldest) out.oldest = std::min(out.oldest.value_or(WallTime::max()), *one->oldest);
      if (out.trouble.empty()) out.trouble = one->trouble;
    }
    co_return out;
  }

  async<Result<work::Page>> list(work::Query query) override {
    const size_t limit = std::clamp<size_t>(query.limit, 1, work::kPageMax);
    const auto [start, inner] = cut_at_colon(query.after);
    Result<Ranked> some = co_await rank(question_for(query));
    if (!some) co_return some.error();
    const std::string text = query.text;
    const auto [place, id] = cut_at_colon(text);
    if (const auto named = tenants_.all().find(place);
        named != tenants_.all().end() && named->second->database && Value(id).to_int())
      some->emplace("0" + place, named->second);
    work::Page out;
    for (auto at = some->lower_bound(start); at != some->end() && out.next.empty(); ++at) {
      query.after = at->first == start ? inner : "";
      query.limit = limit - out.items.size();
      if (query.limit == 0) {
        out.next = at->first + ":";
        break;
      }
      const bool by_id = at->first.starts_with('0');
      query.text = by_id ? id : text;
      OutboxWork table = work_of(*at->second);
      Result<work::Page> page = co_await table.list(query);
      if (!page) co_return page;
      for (work::Item& item : page->items) {
        if (by_id ? item.id != id : !text.empty() && item.key != text && item.event_id != text)
          continue;
        name_item(*at->second, out.items.emplace_back(std::move(item)));
      }
      if (!page->next.empty() && !by_id) out.next = at->first + ":" + page->next;
    }
    co_return out;
  }

  async<Result<work::Detail>> show(std::string id) override {
    const auto [place, row] = cut_at_colon(id);
    const Result<TenantPtr> tenant = co_await find(place);
    if (!tenant) co_return tenant.error();
    OutboxWork table = work_of(**tenant);
    Result<work::Detail> out = co_await table.show(row);
    if (!out) co_return out;
    name_item(**tenant, out->item);
    out->more.set("tenant", (*tenant)->name);
    co_return out;
  }

  async<Result<Value>> record(std::string id) override {
    const auto [place, row] = cut_at_colon(id);
    const Result<TenantPtr> tenant = co_await find(place);
    if (!tenant) co_return tenant.error();
    OutboxWork table = work_of(**tenant);
    co_return co_await table.record(row);
  }

  async<Result<work::Changed>> act(work::Order order) override {
    std::map<std::string, work::Order> parts;
    const std::vector<std::string> ids = std::exchange(order.ids, {});
    const auto seen_as = std::exchange(order.seen_as, {});
    for (const std::string& id : ids) {
      const auto [place, row] = cut_at_colon(id);
      work::Order& part = parts.try_emplace(place, order).first->second;
      part.ids.push_back(row);
      if (const auto seen = seen_as.find(id); seen != seen_as.end())
        part.seen_as[row] = seen->second;
    }
    work::Changed out;
    for (const auto& [place, part] : parts) {
      const Result<work::Changed> one = co_await act_at(place, part);
      if (!one && parts.size() == 1) co_return one;
      for (const std::string& why :
           one ? one->refused : std::vector(part.ids.size(), one.error().what))
        out.refused.push_back("tenant " + place + ": " + why);
      if (!one) continue;
      out.count += one->count;
      if (out.warning.empty()) out.warning = one->warning;
    }
    co_return out;
  }

 private:
  using Ranked = std::map<std::string, TenantPtr>;  // by answer and place

  OutboxWork work_of(const Tenant& tenant) const {
    WorkTable table = model_;
    table.shape = tenant.shape;
    return {*tenant.database, s_.clock, std::move(table)};
  }

  TableQuestion question_for(const work::Query& query) const {
    const std::string& text = query.text.empty() ? query.key : query.text;
    const bool searches = !text.empty() || !query.search.empty();
    if (query.phase ? query.phase != work::Phase::done : !searches) return Tenants::has_unsent();
    if (text.empty()) return {"CASE WHEN (SELECT max(id) FROM {0}) IS NOT NULL THEN 1 END"};
    const Syntax& syntax = Syntax::of(s_.database.dialect());
    return {syntax.fill(kHasText, {{"key", key_sql(syntax, "t")}}), {text}};
  }

  async<Result<Ranked>> rank(TableQuestion question) {
    Ranked out;
    const Tenants::Found keep = [&out](const TenantPtr& tenant, int64_t answer) {
      out[std::to_string(answer) + tenant->place] = tenant;
    };
    Result<void> swept = co_await tenants_.survey();
    if (swept) swept = co_await tenants_.sweep(std::move(question), keep);
    if (!swept) co_return swept.error();
    co_return out;
  }

  async<Result<TenantPtr>> find(std::string place) {
    const Result<void> known = co_await tenants_.survey();
    if (!known) co_return known.error();
    const auto at = tenants_.all().find(place);
    if (at != tenants_.all().end() && at->second->database) co_return at->second;
    co_return Error(ErrorKind::rejected, "there is no tenant '" + place + "'",
                    "an event is named as TENANT:ID");
  }

  async<Result<work::Changed>> act_at(std::string place, work::Order order) {
    const Result<TenantPtr> tenant = co_await find(std::move(place));
    if (!tenant) co_return tenant.error();
    OutboxWork table = work_of(**tenant);
    co_return co_await table.act(std::move(order));
  }

  OutboxServices s_;
  Tenants& tenants_ = *s_.tenants;
  WorkTable model_;
  work::Info info_;
};

async<Result<work::WorkBoard::Stores>> the_store(std::shared_ptr<work::StoredWork> store) {
  co_return work::WorkBoard::Stores(1, store);
}

struct TenantStoreNames {
  std::map<std::string, int> uses;
};

}  // namespace

std::shared_ptr<work::StoredWork> make_tenant_work(const OutboxServices& services,
                                                   WorkTable model) {
  model.tenant_leases = &services.database;
  return std::make_shared<TenantWork>(services, std::move(model));
}

async<Result<work::WorkBoard::Stores>> report_tenants(Tenants& tenants) {
  const Result<void> known = co_await tenants.survey();
  if (!known) co_return known.error();
  if (tenants.trouble().empty()) co_return work::WorkBoard::Stores();
  co_return Error(ErrorKind::transient, tenants.trouble());
}

void add_tenant_store(Lifetime& engine, const OutboxServices& services,
                      const OutboxOptions& options, const std::string& route) {
  std::string name = options.uri.substr(options.uri.find(':') + 1) + std::string(kTenantStore);
  const int uses = ++engine.shared<TenantStoreNames>(std::make_shared<TenantStoreNames>).uses[name];
  if (uses > 1) name += std::to_string(uses);
  const auto store = make_tenant_work(services, {.shape = shape_of(options),
                                                 .name = name,
                                                 .target = route,
                                                 .sent = options.sent,
                                                 .retention = options.retention});
  work::WorkBoard& board = work::WorkBoard::of(engine);
  board.add("tables of " + name, [store] { return the_store(store); });
  board.add(name, [tenants = services.tenants] { return report_tenants(*tenants); });
}

}  // namespace drom::outbox
