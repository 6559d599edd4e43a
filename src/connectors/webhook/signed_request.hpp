// A request of Standard Webhooks, and what its answer means. Event loop thread only.
#pragma once

#include "drom/model/exchange.hpp"
#include "net/http/client/connection.hpp"
#include "net/http/wire/url.hpp"
#include "spi/call_id.hpp"
#include "spi/sent_type.hpp"

namespace drom::http {

inline constexpr size_t kWebhookIdMax = 256;

// The id of this call, as webhook-id can have it.
std::string webhook_id(const Exchange& exchange, const Scope& scope, const Receiver& to);
// True for the headers that begin_webhook() or the transport writes.
bool is_own_header(std::string_view name);

struct WebhookBody {
  Value body;
  std::string type;
};
WebhookBody webhook_body(const Exchange& exchange, const SentType& type);

// What a sender calls its headers, and itself.
struct WebhookNames {
  std::string id = "webhook-id", timestamp = "webhook-timestamp", signature = "webhook-signature";
  std::string type = "eventType";
  std::string agent;  // empty: drom/VERSION
};

// The caller can append headers, and then calls end_webhook(). `whole_url`: it goes to a proxy.
WireRequest begin_webhook(const Url& url, bool whole_url, WebhookBody body, const std::string& id,
                          const std::vector<std::string>& keys, WallTime now,
                          const WebhookNames& names = {});
void end_webhook(WireRequest& request);

// All but 2xx is tried again, for receivers answer 404 while they are being deployed. What cannot
// get better is not. `shown` names the receiver.
Result<void> judge_answer(const std::string& shown, const Response& response, WallTime now);

}  // namespace drom::http
