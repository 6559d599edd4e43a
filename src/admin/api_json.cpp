#include "admin/api_json.hpp"

#include <algorithm>

#include "admin/api_spec.hpp"
#include "admin/cause.hpp"
#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::admin {
namespace {

constexpr size_t kBodyMax = size_t{1} << 20;
constexpr size_t kBodyInListMax = size_t{64} << 10;
constexpr size_t kErrorMax = 4000;

std::string header_text(const Value& value) { return valid_utf8(value.to_text()); }

}  // namespace

Value json(std::initializer_list<std::pair<std::string_view, Value>> fields) {
  Object out;
  for (const auto& [name, value] : fields) out.append(std::string(name), value);
  return out;
}

Value json_time(std::optional<WallTime> time) {
  if (!time) return nullptr;
  return std::chrono::floor<milliseconds>(time->time_since_epoch()).count();
}

std::string Presenter::text(std::string_view text) const {
  return valid_utf8(utf8_prefix(mask_secrets(known_(std::string(text))), kErrorMax));
}

List Presenter::texts(const std::vector<std::string>& texts) const {
  List out;
  for (const std::string& one : texts) out.emplace_back(text(one));
  return out;
}

Value Presenter::stored(Value value) const {
  if (value.is_list()) {
    for (Value& element : value.list()) element = stored(std::move(element));
    return value;
  }
  if (const Object* const members = value.as_object()) {
    Object out;
    for (const auto& [name, member] : *members) {
      const bool is_error = member.is_text() && (name.ends_with("error") || name == "query");
      out.set(valid_utf8(name), is_error ? Value(text(member.raw())) : stored(member));
    }
    return out;
  }
  if (!value.is_text() && !value.is_bytes()) return value;
  std::string shown = known_(std::string(value.raw()));
  if (value.is_text()) return valid_utf8(shown);
  return shown == value.raw() ? value : Value(Bytes(std::move(shown)));
}

std::string Presenter::cause(const work::Item& item) const {
  return valid_utf8(cause_of(text(item.error), item.key));
}

Value Presenter::item(const std::string& store, const work::Item& item) const {
  Value wait;
  if (!item.wait.text.empty())
    wait = json({{"text", text(item.wait.text)},
                 {"until", json_time(item.wait.until)},
                 {"item", valid_utf8(item.wait.item)},
                 {"target", text(item.wait.target)}});
  return json({{"store", store},
               {"id", valid_utf8(item.id)},
               {"key", valid_utf8(item.key)},
               {"type", valid_utf8(item.type)},
               {"state", valid_utf8(item.state)},
               {"phase", to_string(item.phase)},
               {"error", text(item.error)},
               {"cause", cause(item)},
               {"attempts", item.attempts},
               {"created", json_time(item.created)},
               {"eventId", valid_utf8(item.event_id)},
               {"traceId", valid_utf8(item.trace_id)},
               {"wait", wait},
               {"barred", texts(item.barred)},
               {"signals", texts(item.signals)},
               {"columns", stored(item.columns)}});
}

Value Presenter::message(const work::StoredMessage& stored, size_t bytes_max) const {
  const work::StoredMessage shown = work::masked(stored);
  const std::string whole = known_(shown.body);
  const std::string_view body = utf8_prefix(whole, bytes_max);
  const bool is_text = find_invalid_utf8(body) == std::string_view::npos && !body.contains('\0');
  Object headers;
  for (const auto& [name, value] : shown.headers)
    headers.set(valid_utf8(name), known_(header_text(value)));
  return json({{"body", is_text ? std::string(body) : encode_base64(body)},
               {"encoding", is_text ? "text" : "base64"},
               {"headers", headers},
               {"bytes", json_count(stored.body.size())},
               {"cut", body.size() < whole.size()}});
}

List Presenter::messages(const std::vector<work::StoredMessage>& stored) const {
  List out;
  for (const work::StoredMessage& one : stored)
    out.push_back(message(one, out.empty() ? kBodyMax : kBodyInListMax));
  return out;
}

Value Presenter::detail(const std::string& store, const work::Detail& detail,
                        bool with_messages) const {
  List events;
  for (const work::Event& event : detail.events)
    events.push_back(json({{"at", json_time(event.at)},
                           {"what", text(event.what)},
                           {"step", text(event.step)},
                           {"detail", text(event.detail)},
                           {"actor", valid_utf8(event.actor)},
                           {"failed", event.failed},
                           {"attempts", event.attempts[0]},
                           {"compensationAttempts", event.attempts[1]},
                           {"completionAttempts", event.attempts[2]},
                           {"decision", text(event.decision)},
                           {"signal", text(event.signal)}}));
  Object more;
  for (const auto& [name, value] : detail.more) more.set(valid_utf8(name), text(value.to_text()));
  return json({{"item", item(store, detail.item)},
               {"messages", with_messages ? messages(detail.messages) : List()},
               {"originals", with_messages ? messages(detail.originals) : List()},
               {"events", events},
               {"eventsBefore", detail.events_before},
               {"more", more}});
}

Value Presenter::moment(const history::Moment& moment) const {
  static constexpr std::array kLevels{"route", "step", "send"};
  static constexpr std::array kEnds{"ok", "stopped", "failed", "rolled back", "cancelled"};
  Value out = json({{"at", static_cast<double>(moment.at.count()) / 1e3},
                    {"seconds", static_cast<double>(moment.took.count()) / 1e6},
                    {"service", valid_utf8(moment.service)},
                    {"route", valid_utf8(moment.route)},
                    {"step", valid_utf8(moment.step)},
                    {"level", kLevels.at(static_cast<size_t>(moment.level))},
                    {"what", text(moment.what)},
                    {"outcome", kEnds.at(static_cast<size_t>(moment.outcome))},
                    {"attempt", moment.attempt},
                    {"error", text(moment.error)},
                    {"key", valid_utf8(moment.key)},
                    {"eventId", valid_utf8(moment.event_id)},
                    {"traceId", valid_utf8(moment.trace_id)},
                    {"spanId", valid_utf8(moment.span_id)},
                    {"parentId", valid_utf8(moment.parent_id)}});
  if (moment.message) out.object().set("message", message(*moment.message, kBodyInListMax));
  return out;
}

bool Presenter::has_known_secret(const work::StoredMessage& message) const {
  return known_(message.body) != message.body;
}

Result<work::StoredMessage> Presenter::replacement(std::string body, const Object* headers,
                                                   const work::StoredMessage& stored) const {
  const work::StoredMessage shown = work::masked(stored);
  if (has_known_secret(shown) && body.contains("***"))
    return problem(409, "masked", "the body has a secret of this process, which is shown masked",
                   "write the body without any ***");
  work::StoredMessage edited{std::move(body), headers ? Object() : shown.headers};
  if (!headers) return work::unmasked(std::move(edited), stored);
  // A header whose text is unchanged keeps its type.
  for (const auto& [name, value] : *headers) {
    const Value* const before = shown.headers.find(name);
    const bool same = before && known_(header_text(*before)) == value.raw();
    edited.headers.set(name, same ? *before : value);
  }
  return work::unmasked(std::move(edited), stored);
}

}  // namespace drom::admin
