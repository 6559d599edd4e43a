#include "net/http/wire/header_rules.hpp"

#include "model/header_nature.hpp"

namespace drom::http {
namespace {

// Preconditions that keep a write from overwriting a concurrent change.
bool guards_a_write(const Headers::Entry& entry) {
  const std::string_view name = entry.first;
  return iequals(name, "If-Match") || iequals(name, "If-Unmodified-Since") ||
         (iequals(name, "If-None-Match") && entry.second.raw() == "*");
}

}  // namespace

bool goes_into_request(const Headers::Entry& entry, const RequestPassage& passage,
                       const PassedHeaders& passed) {
  const HeaderNature nature = nature_of(entry.first);
  if (nature == HeaderNature::credential && !passage.credentials) return false;
  if (!came_by_http(entry)) return true;
  const PassedHeaders::Forward chosen = passed.forwards(entry, passage.own_body);
  if (chosen != PassedHeaders::Forward::by_nature) return chosen == PassedHeaders::Forward::yes;
  const bool asked = entry.origin == HeaderOrigin::request;
  switch (nature) {
    case HeaderNature::credential: return asked && passage.forwarded;
    case HeaderNature::question:
      return asked && (passage.bridged || (passage.writes && guards_a_write(entry)));
    case HeaderNature::caching: return asked;
    case HeaderNature::document: return passage.own_body;
    default: return true;
  }
}

bool goes_into_answer(const Headers::Entry& entry, bool own_body) {
  if (entry.origin == HeaderOrigin::server) return false;
  if (entry.origin != HeaderOrigin::answer || own_body) return true;
  const HeaderNature nature = nature_of(entry.first);
  return nature == HeaderNature::plain || nature == HeaderNature::client;
}

const Value* chosen_status(const Message& message) {
  for (const Headers::Entry& entry : message.headers) {
    if (!iequals(entry.first, "CamelHttpResponseCode")) continue;
    if (entry.origin == HeaderOrigin::server) return nullptr;
    if (entry.origin != HeaderOrigin::parameter) return &entry.second;
    const bool passes_failure =
        message.answer && message.has_its_own_body() && entry.second.to_int().value_or(0) >= 400;
    return passes_failure ? &entry.second : nullptr;
  }
  return nullptr;
}

void forget_answered(Headers& headers) {
  for (const char* name : {"Content-Type", "Content-Encoding", "Content-Language"})
    headers.erase(name);
  headers.erase_if([](const Headers::Entry& entry) {
    const HeaderNature nature = nature_of(entry.first);
    return came_by_http(entry) &&
           (nature == HeaderNature::document ||
            (nature == HeaderNature::caching && entry.origin == HeaderOrigin::answer));
  });
  headers.set_origin_if(HeaderOrigin::parameter, [](const Headers::Entry& entry) {
    return entry.origin == HeaderOrigin::answer &&
           nature_of(entry.first) == HeaderNature::credential;
  });
}

void forget_coding(Headers& headers) {
  for (const char* name :
       {"Content-Encoding", "Content-MD5", "Content-Digest", "Digest", "Repr-Digest"})
    headers.erase(name);
}

}  // namespace drom::http
