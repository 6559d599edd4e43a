#include "connectors/rabbitmq/unroutable.hpp"

namespace drom::rabbitmq {
namespace {

// Only this address is missing; other messages can still be delivered.
Error missing(std::string what, std::string hint) {
  Error out(ErrorKind::denied, std::move(what), std::move(hint));
  out.blame = Blame::nobody;
  return out;
}

constexpr size_t kRoutedKeysMax = 4096;
constexpr milliseconds kRestartTime = std::chrono::minutes(5);
constexpr std::string_view kDirect = "direct";
constexpr std::string_view kOtherWays = "unroutable=park or unroutable=drop";

}  // namespace

Error no_queue(const SenderOptions& options, std::string_view type, const Incoming& returned) {
  const std::string reply = ", " + std::to_string(returned.reply_code) + " " + returned.reply_text;
  const std::string key = "'" + returned.routing_key + "'";
  if (options.topology.exchange.empty())
    return missing(options.uri + ": unroutable" + reply + ": there is no queue " + key,
                   "declare it, or start who takes from it; " + std::string(kOtherWays) +
                       " do not wait for that");
  const std::string what =
      options.uri + ": unroutable" + reply + ": no queue is bound for the routing key " + key;
  if (type == kDirect)
    return missing(
        what, "bind a queue by this key; " + std::string(kOtherWays) + " do not wait for that");
  std::string hint =
      "bind a queue, or choose what becomes of such messages with " + std::string(kOtherWays);
  if (type.empty()) hint += "; exchangeType=direct waits for the queue";
  return Error(ErrorKind::rejected, what, std::move(hint));
}

Error queue_is_away(const SenderOptions& options, const std::string& key, const std::string& node) {
  const std::string what =
      options.uri + ": unroutable, 312 NO_ROUTE: no queue takes the routing key '" + key + "'";
  Error out = node.empty()
                  ? missing(what + " any more", "its node may be restarting; after " +
                                                    to_string(kRestartTime) +
                                                    " this counts as having no subscriber")
                  : missing(what + " while " + node + " is away",
                            "the queue may be on that node: start it, or take it out of addresses");
  out.kind = ErrorKind::transient;
  return out;
}

void RoutedKeys::routed(const std::string& key) {
  if (keys_.size() >= kRoutedKeysMax) {
    std::erase_if(keys_, [](const auto& entry) { return !entry.second; });
    if (keys_.size() >= kRoutedKeysMax / 2) keys_.clear();
  }
  keys_[key].reset();
}

bool RoutedKeys::may_recover(const std::string& key, SteadyTime now) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return false;
  std::optional<SteadyTime>& since = found->second;
  if (!since) since = now;
  return now - *since < kRestartTime;
}

bool is_delayed(const Outgoing& message, std::string_view type) {
  const Value* const delay = message.headers.find("x-delay");
  return delay && type == "x-delayed-message" && delay->to_int().value_or(0) > 0;
}

std::string type_in_refusal(std::string_view text) {
  constexpr std::string_view kDiffers = "inequivalent arg '";
  constexpr std::string_view kIs = "current is '";
  const size_t argument = text.find(kDiffers);
  if (argument == text.npos) return "";
  // The type is compared first, so it is equal when something else differs.
  if (!text.substr(argument + kDiffers.size()).starts_with("type'")) return std::string(kDirect);
  const size_t at = text.find(kIs, argument);
  if (at == text.npos) return "another";  // the names are long, and the text was cut
  const std::string_view rest = text.substr(at + kIs.size());
  return std::string(rest.substr(0, rest.find('\'')));
}

}  // namespace drom::rabbitmq
