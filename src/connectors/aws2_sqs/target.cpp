#include "connectors/aws2_sqs/target.hpp"

#include <algorithm>
#include <set>

#include "base/error_reason.hpp"
#include "broker/publisher.hpp"
#include "drom/base/json.hpp"
#include "model/spare_headers.hpp"
#include "spi/call_id.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom::sqs {
namespace {

constexpr size_t kBatchesInFlight = 8;
constexpr size_t kListItemsMax = 10'000;
constexpr size_t kListBytesMax = size_t{64} << 20U;
constexpr const char* kGroupStrategy = "messageGroupIdStrategy";
constexpr const char* kDeduplicationStrategy = "messageDeduplicationIdStrategy";
constexpr const char* kExcessPolicy = "messageHeaderExceededLimit";

// The messages of one exchange.
struct Sending final : broker::Outgoing {
  void finish(Exchange& exchange) override {
    if (entries.size() != 1) return;
    const auto set = [&](const char* name, const std::string& value) {
      if (!value.empty()) exchange.message.headers.set(header_prefix + name, value);
    };
    set("MessageId", entries[0].id);
    set("SequenceNumber", entries[0].sequence);
    set("MD5OfBody", entries[0].md5);
  }
  bool is_open() const { return !failure && next < entries.size(); }

  std::string header_prefix;
  std::vector<Entry> entries;  // all of one group
  size_t next = 0;             // the first that no request has had
};

Sending& sending_of(const broker::OutgoingPtr& outgoing) {
  return static_cast<Sending&>(*outgoing);
}

// The entries of the next request. It has one entry of a group at most, since a later one would pass
// an earlier one that fails.
Entries take_request(const std::vector<broker::OutgoingPtr>& batch) {
  Entries out;
  std::set<std::string_view> groups;
  size_t bytes = 0;
  for (const broker::OutgoingPtr& outgoing : batch) {
    for (Sending& sending = sending_of(outgoing); sending.is_open(); ++sending.next) {
      Entry& entry = sending.entries[sending.next];
      if (!entry.group.empty() && !groups.insert(entry.group).second) break;
      bytes += entry.content.bytes();
      if (out.size() == kBatchEntriesMax || (bytes > kBatchBytesMax && !out.empty())) return out;
      out.push_back(&entry);
    }
  }
  return out;
}

// A failure also keeps back what waits behind it in its group.
void note_failures(const std::vector<broker::OutgoingPtr>& batch) {
  std::set<std::string_view> groups;
  for (const broker::OutgoingPtr& outgoing : batch) {
    Sending& sending = sending_of(outgoing);
    if (sending.failure || sending.entries.empty()) continue;
    const std::string& group = sending.entries[0].group;
    const auto failed =
        std::ranges::find_if(sending.entries, [](const Entry& e) { return e.failure.has_value(); });
    if (failed != sending.entries.end()) {
      Error error = *failed->failure;
      if (!group.empty() && (error.kind != ErrorKind::rejected || is_doubtful(error)))
        groups.insert(group);
      if (sending.entries.size() > 1)
        error.what += "; that was item " + std::to_string(failed - sending.entries.begin() + 1) +
                      " of the list, and others can have been sent";
      sending.failure = std::move(error);
    } else if (sending.is_open() && groups.contains(group)) {
      Error error(ErrorKind::transient, "an earlier message of its group has failed");
      error.blame = Blame::nobody;
      sending.failure = std::move(error);
    }
  }
}

// A list that has passed an outbox or a broker is JSON, whose commas separate no items.
Value as_list_if_json(const Message& message) {
  const Value& body = message.body;
  if (!body.is_readable() || !message.headers.text("Content-Type").starts_with("application/json"))
    return body;
  const Result<Value> list = parse_json(body.letters());
  return list && list->is_list() ? *list : body;
}

Result<List> split_body(const Message& message, const std::string& separator) {
  const Value body = separator == "," ? as_list_if_json(message) : message.body;
  List out;
  if (body.is_list()) {
    out = *body.as_list();
  } else if (!body.is_text() && !body.is_bytes()) {
    out.push_back(body);
  } else {
    for (std::string_view rest = body.letters(); !rest.empty() && out.size() <= kListItemsMax;) {
      const size_t end = std::min(rest.find(separator), rest.size());
      out.emplace_back(rest.substr(0, end));
      rest.remove_prefix(std::min(end + separator.size(), rest.size()));
    }
  }
  if (out.size() <= kListItemsMax) return out;
  return Error(ErrorKind::data, "the body has more than 10000 items", "use `split`");
}

class Sender final : public broker::Publisher {
 public:
  Sender(TargetSetup setup, const Config& config)
      : setup_(std::move(setup)),
        key_(config.expression("messageKey")),
        group_strategy_(config.text(kGroupStrategy)),
        names_messages_(config.text(kDeduplicationStrategy) == "useExchangeId"),
        excess_policy_(config.text(kExcessPolicy)) {}

  Result<broker::OutgoingPtr> prepare(const Exchange& exchange, Scope& scope,
                                      const broker::Identity& identity) override {
    Result<Entry> model = entry_without_body(exchange, scope, identity);
    if (!model) return model.error();
    const Value& body = exchange.message.body;
    const Result<List> items = setup_.separator ? split_body(exchange.message, *setup_.separator)
                                                : Result<List>(List(1, body));
    if (!items) return items.error();
    const auto out = std::make_shared<Sending>();
    out->header_prefix = setup_.header_prefix;
    for (const Value& item : *items) {
      Result<std::string> text = to_body(item);
      if (!text) return text.error();
      // Items need ids of their own, or the queue or an inbox drops all but one.
      const std::string suffix = setup_.separator ? "-" + std::to_string(out->entries.size()) : "";
      Entry& entry = out->entries.emplace_back(*model);
      entry.content.body = std::move(*text);
      if (is_fifo() && names_messages_)
        entry.deduplication = to_token(identity.id + suffix + identity.replay);
      if (setup_.separator) add_to_ids(entry.content, suffix);
      shed_spare_headers(entry.content.attributes, &Attribute::name,
                         [&] { return entry.content.bytes() <= setup_.bytes_max; });
      if (Result<void> fits = check_size(entry.content, setup_.bytes_max); !fits)
        return fits.error();
      out->bytes += entry.content.bytes();
      if (out->bytes > kListBytesMax)
        return Error(ErrorKind::data, "the items have more than 64 MiB", "use `split`");
    }
    return broker::OutgoingPtr(out);
  }

  bool connected() const override { return setup_.destination->found(); }
  async<Result<void>> connect() override { return setup_.destination->find(); }
  void close() override {}  // the connections belong to the engine's pool

  async<> publish(const std::vector<broker::OutgoingPtr>& batch) override {
    for (Entries entries = take_request(batch); !entries.empty(); entries = take_request(batch)) {
      co_await setup_.destination->send(entries);
      note_failures(batch);
    }
  }

 private:
  bool is_fifo() const { return setup_.destination->address().is_fifo(); }

  static void add_to_ids(Content& content, const std::string& suffix) {
    for (Attribute& attribute : content.attributes) {
      if (!iequals(attribute.name, kEventId) && !iequals(attribute.name, kIdempotencyKey)) continue;
      attribute.value += suffix;
      if (!attribute.is_binary()) attribute.type = "String";
    }
  }

  Result<std::string> key_of(const Exchange& exchange, Scope& scope,
                             const broker::Identity& identity) const {
    if (group_strategy_ == "useConstant") return std::string("CamelSingleMessageGroup");
    if (group_strategy_ == "useExchangeId") return std::string();
    if (group_strategy_ == "usePropertyValue") {
      const Value* const value = exchange.properties.find(setup_.group_property);
      std::string out = value ? value->to_text() : std::string();
      if (!out.empty() || !is_fifo()) return out;
      return Error(ErrorKind::data, "the property " + setup_.group_property + " is not set",
                   "set it with `setProperty`, or write messageKey in place of the strategy");
    }
    const Result<Value> value = key_ ? key_->evaluate(exchange, scope.eval()) : Value();
    if (!value) return value.error();
    const std::string out = value->to_text();
    return out.empty() ? std::string(identity.key) : out;
  }

  Result<Entry> entry_without_body(const Exchange& exchange, Scope& scope,
                                   const broker::Identity& identity) {
    const Result<std::string> key = key_of(exchange, scope, identity);
    if (!key) return key.error();
    Entry out;
    // A message without a key is a group of its own, so it holds up no other.
    if (is_fifo()) out.group = to_token(key->empty() ? identity.id : *key);
    Result<std::vector<Attribute>> attributes =
        to_attributes(exchange.message, out.group == *key ? std::string() : *key, setup_.service);
    if (!attributes) return attributes.error();
    out.content.attributes = std::move(*attributes);
    if (Result<void> few = limit(out.content.attributes, scope.log); !few) return few.error();
    if (Result<void> whole = setup_.complete(exchange, out); !whole) return whole.error();
    return out;
  }

  Result<void> limit(std::vector<Attribute>& attributes, Log& log) {
    shed_spare_headers(attributes, &Attribute::name,
                       [&] { return attributes.size() <= kAttributesMax; });
    if (attributes.size() <= kAttributesMax) return {};
    std::string what = "the message needs " + std::to_string(attributes.size()) +
                       " attributes for its headers and key, but AWS allows 10; the excess is ";
    const size_t shown = std::min(attributes.size(), 2 * kAttributesMax);
    for (size_t i = kAttributesMax; i < shown; ++i)
      what += (i > kAttributesMax ? ", " : "") + attributes[i].name;
    if (shown < attributes.size()) what += " ...";
    if (excess_policy_ == "FAIL")
      return Error(ErrorKind::data, std::move(what),
                   "put `removeHeaders` before the send, or drop the excess with "
                   "messageHeaderExceededLimit=WARN");
    if (excess_policy_ != "IGNORE")
      log.warn("aws", setup_.uri + ": " + what + ", which is dropped");
    if (excess_policy_ == "WARN_ONCE") excess_policy_ = "IGNORE";
    attributes.resize(kAttributesMax);
    return {};
  }

  TargetSetup setup_;
  ExpressionPtr key_;
  std::string group_strategy_;
  bool names_messages_;
  std::string excess_policy_;
};

}  // namespace

void add_target_options(std::vector<OptionSpec>& options, const std::string& group_property) {
  options.push_back(option("messageKey", OptionType::expression,
                           "The key of order, which FIFO takes as the message group; by default "
                           "the key of the outbox or the source.",
                           "", "${header.customer}"));
  options.push_back(enum_option(kGroupStrategy,
                                {"useConstant", "useExchangeId", "usePropertyValue"},
                                "In place of messageKey, one group for all messages, one for "
                                "each, or the property " +
                                    group_property + "."));
  options.push_back(for_both(
      enum_option(kDeduplicationStrategy, {"useExchangeId", "useContentBasedDeduplication"},
                  "FIFO drops a repeat by an id that is the same in each attempt, "
                  "such as the event id, or by its body.",
                  "useExchangeId")));
  options.push_back(envelope::keep_option(
      "False says that a record may lose what this target cannot hold, such as the mark of a tombstone."));
  options.push_back(enum_option(kExcessPolicy, {"FAIL", "WARN", "WARN_ONCE", "IGNORE"},
                                "Whether a message with more than 10 headers fails, or loses the "
                                "last ones; Camel's default is WARN.",
                                "FAIL"));
  options.push_back(
      option("transacted", OptionType::boolean,
             "Whether a send inside a transacted block waits for the commit; false sends at once.",
             "true"));
}

Result<std::unique_ptr<Producer>> make_target(TargetSetup setup, const Config& config,
                                              BuildContext& context) {
  if (config.has("messageKey") && config.has(kGroupStrategy))
    return Error(ErrorKind::config, "messageKey and messageGroupIdStrategy both choose the group",
                 "leave out one of them");
  // The engine orders sends by the key of the exchange. It does not know groups that options choose.
  const bool own_groups = setup.destination->address().is_fifo() &&
                          (config.has("messageKey") || config.has(kGroupStrategy)) &&
                          config.text(kGroupStrategy) != "useExchangeId";
  // A captured send keeps only the properties that its endpoint is known to read.
  if (config.text(kGroupStrategy) == "usePropertyValue")
    SendTargets::of(context).note_expressions(
        setup.uri, "${exchangeProperty." + setup.group_property + "}", {}, context);
  broker::TargetParts parts;
  parts.uri = parts.scope = setup.uri;
  parts.limits = {kBatchEntriesMax, kBatchBytesMax, own_groups ? 1 : kBatchesInFlight};
  parts.waits_for_commit = config.flag("transacted");
  parts.sends_items = setup.separator.has_value();
  parts.holds =
      config.flag("keepEnvelope") ? envelope::kKey | envelope::kBinaryKey : ~envelope::Parts();
  parts.publisher = std::make_shared<Sender>(std::move(setup), config);
  return broker::make_target(std::move(parts), context);
}

}  // namespace drom::sqs
