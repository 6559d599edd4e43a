#include "spi/operate/shown_message.hpp"

#include <algorithm>
#include <unordered_map>

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "drom/base/json.hpp"
#include "model/header_nature.hpp"
#include "spi/operate/secret_spots.hpp"

namespace drom::work {
namespace {

using Spots = std::vector<const SecretSpot*>;

std::string_view text_at(std::string_view text, const SecretSpot& spot) {
  return text.substr(spot.begin, spot.end - spot.begin);
}

std::string masked_text(std::string_view text) {
  std::string out;
  size_t at = 0;
  for (const SecretSpot& spot : find_secret_spots(text)) {
    out.append(text.substr(at, spot.begin - at)).append(spot.mask);
    at = spot.end;
  }
  return out.append(text.substr(at));
}

size_t count_masks(std::string_view text) {
  size_t count = 0;
  for (size_t at = text.find(kMask); at != kNone; at = text.find(kMask, at + kMask.size())) ++count;
  return count;
}

Error mask_without_place(const std::string& where) {
  return {ErrorKind::data, where + " has *** where the stored message has no secret",
          "leave each *** under its name, or replace it by the real value"};
}

// For each of `edited`, the one of `stored` that it stands for; null if that is unclear. All have
// the same path. The items of a list can have been moved, so the values beside a secret come first.
Spots partners(const Spots& edited, const Spots& stored) {
  Spots out(edited.size(), nullptr);
  bool moved = edited.size() != stored.size();
  for (const auto beside : {&SecretSpot::all, &SecretSpot::near}) {
    std::unordered_map<uint64_t, std::array<std::vector<size_t>, 2>> alike;
    for (size_t i = 0; i < edited.size(); ++i) alike[edited[i]->*beside][0].push_back(i);
    for (size_t i = 0; i < stored.size(); ++i) alike[stored[i]->*beside][1].push_back(i);
    for (const auto& [hash, sides] : alike) {
      const auto& [now, before] = sides;
      if (now.size() != before.size()) continue;
      for (size_t i = 0; i < now.size(); ++i) {
        if (out[now[i]] || (now.size() > 1 && beside == &SecretSpot::near)) continue;
        out[now[i]] = stored[before[i]];
        moved = moved || now[i] != before[i];
      }
    }
  }
  for (size_t i = 0; i < edited.size() && !moved; ++i) out[i] = stored[i];
  return out;
}

Result<std::string> unmasked_text(std::string_view edited, std::string_view stored,
                                  const std::string& where) {
  const std::string shown = masked_text(stored);
  if (edited == shown) return std::string(stored);
  const std::vector<SecretSpot> now = find_secret_spots(edited), before = find_secret_spots(stored);
  std::unordered_map<uint64_t, std::array<Spots, 2>> by_path;
  for (const SecretSpot& spot : now) by_path[spot.path][0].push_back(&spot);
  for (const SecretSpot& spot : before) by_path[spot.path][1].push_back(&spot);
  Spots origins(now.size(), nullptr);
  for (const auto& [path, sides] : by_path) {
    const Spots found = partners(sides[0], sides[1]);
    for (size_t i = 0; i < found.size(); ++i)
      origins[static_cast<size_t>(sides[0][i] - now.data())] = found[i];
  }
  std::string out;
  size_t at = 0, restored = 0;
  for (size_t i = 0; i < now.size(); ++i) {
    const std::string_view value = text_at(edited, now[i]);
    if (value.find(kMask) == kNone) continue;
    if (value != now[i].mask || by_path[now[i].path][1].empty()) return mask_without_place(where);
    if (!origins[i] || origins[i]->mask != now[i].mask)
      return Error(ErrorKind::data,
                   where + " has *** in a list whose items were both moved and changed",
                   "add, remove or move items in one edit and change them in another, or replace "
                   "*** by the real value");
    out.append(edited.substr(at, now[i].begin - at)).append(text_at(stored, *origins[i]));
    at = now[i].end;
    ++restored;
  }
  // Any other mask must have been stored, or it is a secret under a changed name.
  if (count_masks(edited) + before.size() > count_masks(shown) + restored)
    return mask_without_place(where);
  return out.append(edited.substr(at));
}

void mask_members(Object& members);

void mask_value(Value& value) {
  if (value.is_object()) {
    mask_members(value.object());
  } else if (value.is_list()) {
    for (Value& item : value.list()) mask_value(item);
  } else if (!find_secret_spots(value.raw()).empty()) {
    value = masked_text(value.raw());
  }
}

void mask_members(Object& members) {
  for (auto& [name, value] : members) {
    if (!is_secret_header(name))
      mask_value(value);
    else if (!value.is_null() && !value.is_bool())
      value = kMask;
  }
}

// `shown` is `stored` with masks.
Result<void> unmask_members(Object& edited, const Object& stored, const Object& shown) {
  for (auto& [name, value] : edited) {
    const Value *const before = stored.find(name), *const seen = shown.find(name);
    const std::string where = "the header '" + name + "'", json = to_json(value);
    if (seen && json == to_json(*seen)) {
      value = *before;
    } else if (json.find(kMask) == kNone) {
      continue;
    } else if (!seen || is_secret_header(name) || value.is_text() != seen->is_text()) {
      return mask_without_place(where);
    } else if (value.is_object() && seen->is_object()) {
      Result<void> done = unmask_members(value.object(), *before->as_object(), *seen->as_object());
      if (!done) return done;
    } else {
      Result<std::string> text = unmasked_text(value.to_text(), before->to_text(), where);
      if (!text) return std::move(text.error());
      Result<Value> own = value.is_text() ? Value(std::move(*text)) : parse_json(*text);
      if (!own) return std::move(own.error());
      value = std::move(*own);
    }
  }
  return {};
}

}  // namespace

bool is_secret_header(std::string_view name) {
  // In these two a deferred send keeps the credentials for its target.
  if (name == "kept.sent" || name == "kept.drom.exact") return true;
  return nature_of(name) == HeaderNature::credential || is_secret_name(name);
}

StoredMessage masked(StoredMessage message) {
  message.body = masked_text(message.body);
  mask_members(message.headers);
  return message;
}

Result<StoredMessage> unmasked(StoredMessage edited, const StoredMessage& stored) {
  Result<std::string> body = unmasked_text(edited.body, stored.body, "the body");
  if (!body) return std::move(body.error());
  edited.body = std::move(*body);
  Object shown = stored.headers;
  mask_members(shown);
  Result<void> done = unmask_members(edited.headers, stored.headers, shown);
  if (!done) return std::move(done.error());
  return edited;
}

}  // namespace drom::work
