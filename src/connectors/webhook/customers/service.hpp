// A bean drom.webhooks: what the fan-out, the deliveries and the API of one set of endpoints share.
// Event loop thread only.
#pragma once

#include <deque>
#include <set>

#include "connectors/webhook/customers/copy_guard.hpp"
#include "connectors/webhook/customers/endpoint_row.hpp"
#include "connectors/webhook/customers/event_types.hpp"
#include "connectors/webhook/customers/health.hpp"
#include "connectors/webhook/customers/receiver_login.hpp"
#include "connectors/webhook/signed_request.hpp"
#include "credentials/login.hpp"
#include "durable/sql_queue.hpp"
#include "net/http/client/client.hpp"
#include "sql/database_clock.hpp"

namespace drom::webhooks {

// The types of the events for the bean's outbox.
inline constexpr const char* kDisabledNotice = "endpoint.disabled";
inline constexpr const char* kFailingNotice = "endpoint.failing";
inline constexpr const char* kRecoveredNotice = "endpoint.recovered";
inline constexpr const char* kGivenUpNotice = "delivery.failed";

struct Notice {
  Producer* outbox;
  Exchange event;
};

struct Settings {
  durable::QueueOptions queue;
  RetrySchedule schedule;
  milliseconds retention{0};
  int64_t endpoints_max = 0;  // of a customer
  std::string portal_url, environment;
  EventCatalogue catalogue;
  http::WebhookNames names;
  bool public_only = true;
  http::ClientOptions client;  // without a target
  credentials::Login encryption_key;
  std::map<std::string, Producer*> notices;  // the outbox, for each type that is asked for
};

// What goes to an endpoint.
struct Event {
  std::string id, type, key, customer;
  http::WebhookBody content;
};

// The outcome of one request.
struct Attempt {
  WallTime at{};
  milliseconds took{0};
  int status = 0;      // 0: no answer
  std::string answer;  // its start
  std::optional<Error> error;
};

class Service {
 public:
  Service(Tables tables, Settings settings, BuildContext& context);

  const Tables& tables() const { return tables_; }
  const Settings& settings() const { return settings_; }
  const Shard& shard() const { return shard_; }
  const durable::QueueWriter& queue() const { return queue_; }

  CopyGuard& guard() { return guard_; }
  // It is followed by a list of seq.
  const durable::ListSql& endpoints_by_seq() const { return endpoints_by_seq_; }
  const durable::ListSql& log() const { return log_; }
  EndpointRow read_row(const List& columns, const Keyring& keyring) const {
    return {columns, keyring, settings_.names};
  }

  // By the database's clock, as are all times in the tables.
  WallTime now() const { return time_.now(); }

  // Creates or checks the tables, once, and keeps now() in step.
  async<Result<void>> prepare();
  // Follows the vault.
  async<Result<std::shared_ptr<const Keyring>>> keyring();
  // Signs and sends. `trace` has the headers of the trace.
  async<Attempt> post(const EndpointRow& endpoint, const Event& event, const Headers& trace);
  // Fails with `data` for a URL that is wrong, or leads to a private address now.
  async<Result<void>> check_url(std::string url, std::string field = "url");
  std::string new_row_id();

  // nullopt: the type is not asked for. `more` follows customer, endpoint and url in its body.
  std::optional<Notice> notice(const char* type, const EndpointRow& endpoint, Object more) const;
  async<Result<void>> write(const Notice& notice, UnitOfWork& unit) const;
  // Warns once of a type that the catalogue lacks.
  void check_type(const std::string& type);

  bool has_reader = false;  // the route that delivers was added
  // Endpoints that were deleted here, each with the time by which its last request is logged.
  std::deque<std::pair<SteadyTime, int64_t>> deleted;

 private:
  Result<http::ClientOptions> options_for(const http::Target& target) const;
  async<Result<http::Response>> send(const EndpointRow& endpoint, const Event& event,
                                     const Headers& trace, std::string token);
  async<Result<http::Response>> exchange(const EndpointRow& endpoint, const Event& event,
                                         const Headers& trace);

  Tables tables_;
  Settings settings_;
  Shard shard_;
  sql::DatabaseClock time_{tables_.database(), shard_.clock};
  durable::QueueWriter queue_;
  // Not the engine's: requests that hang must not use up the connections of routes.
  std::shared_ptr<http::HttpClient> client_;
  ReceiverTokens tokens_;
  CopyGuard guard_{tables_, settings_.environment, shard_.clock};
  durable::ListSql endpoints_by_seq_, log_;
  std::set<std::string> unknown_types_;
  size_t posting_ = 0;
  std::string key_words_;
  std::shared_ptr<const Keyring> keyring_ = std::make_shared<Keyring>();
  Rng ids_{entropy_seed()};  // a seeded engine must not repeat the ids of its last run
  bool prepared_ = false;
};

// The bean drom.webhooks and the component customer-webhooks.
void register_service_bean(Registry& registry);
void register_component(Registry& registry);

}  // namespace drom::webhooks
