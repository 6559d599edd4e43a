#include "spi/passed_headers.hpp"

#include <algorithm>

#include "model/header_nature.hpp"
#include "spi/call_id.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

// The engine derives these for each call, so they belong to the message and not to one request.
bool identifies_message(std::string_view name) {
  return iequals(name, kTraceparent) || iequals(name, kTracestate) || iequals(name, "baggage") ||
         iequals(name, kIdempotencyKey) || iequals(name, kEventId);
}

// A body cannot be read without these.
bool says_what_body_is(std::string_view name) {
  return iequals(name, "Content-Type") || iequals(name, "Content-Encoding");
}

bool belongs_to_body(std::string_view name) {
  return iequals(name.substr(0, 8), "Content-") && nature_of(name) == HeaderNature::document;
}

}  // namespace

void forget_failed_status(Headers& headers) {
  headers.erase_if([](const Headers::Entry& entry) {
    // lint: allow(plugin-name) the status of every HTTP call
    return iequals(entry.first, "CamelHttpResponseCode") &&
           entry.origin == HeaderOrigin::parameter && entry.second.to_int().value_or(0) >= 400;
  });
}

std::vector<OptionSpec> PassedHeaders::options() {
  return {
      {.name = "forwardHeaders",
       .type = OptionType::list,
       .doc = "The caller's headers to send on: names, prefixes that end in *, or none. A private "
              "header, such as a credential or If-Match, needs its full name.",
       .fallback = "none",
       .example = "Accept-Language,X-Shop-*"},
      {.name = "returnHeaders",
       .type = OptionType::list,
       .doc = "The headers of the response that stay on the message for the route's caller: names, "
              "prefixes that end in *, or none. Steps can read all of them.",
       .fallback = "none",
       .example = "Location,X-RateLimit-*"}};
}

PassedHeaders::PassedHeaders(const Config& config, bool is_proxy)
    : forwarded_(Names::read(config, "forwardHeaders", is_proxy)),
      returned_(Names::read(config, "returnHeaders", is_proxy)),
      names_forwarded_(config.given("forwardHeaders")) {}

const PassedHeaders& PassedHeaders::for_request(const Headers& headers) const {
  static const PassedHeaders kAll;
  return !names_forwarded_ && headers.find(kForwardsAll) ? kAll : *this;
}

PassedHeaders::Names PassedHeaders::Names::read(const Config& config, const char* option,
                                                bool is_proxy) {
  Names out;
  if (is_proxy && !config.given(option)) return out;
  out.all = false;
  for (const std::string& name : config.list(option)) {
    if (name == "*")
      out.all = true;
    else if (name.ends_with('*'))
      out.prefixes.push_back(name.substr(0, name.size() - 1));
    else if (!iequals(name, "none"))
      out.whole.push_back(name);
  }
  return out;
}

bool PassedHeaders::Names::has(std::string_view name) const {
  return std::ranges::any_of(whole, [&](const std::string& one) { return iequals(one, name); });
}

bool PassedHeaders::Names::matches(std::string_view name) const {
  return all || has(name) || std::ranges::any_of(prefixes, [&](const std::string& prefix) {
           return iequals(name.substr(0, prefix.size()), prefix);
         });
}

PassedHeaders::Forward PassedHeaders::forwards_chosen(const Headers::Entry& header,
                                                      bool own_body) const {
  const std::string& name = header.first;
  // One service's credential never goes to the next.
  if (header.origin == HeaderOrigin::request && forwarded_.has(name)) return Forward::yes;
  const bool passes = forwarded_.matches(name) || identifies_message(name) ||
                      says_what_body_is(name) || (own_body && belongs_to_body(name)) ||
                      nature_of(name) == HeaderNature::credential;  // by forwardCredentials
  return passes ? Forward::by_nature : Forward::no;
}

void PassedHeaders::forget_earlier(Headers& headers) const {
  if (returned_.all) return;
  headers.erase_if([](const Headers::Entry& entry) {
    return entry.origin == HeaderOrigin::parameter &&
           nature_of(entry.first) == HeaderNature::document;
  });
}

void PassedHeaders::take_chosen(Headers& headers, std::string_view name, Value value) const {
  if (returned_.matches(name) || says_what_body_is(name) || belongs_to_body(name))
    return headers.set(name, std::move(value), HeaderOrigin::answer);
  // A service that repeats a header must not take it from the later calls.
  const Headers::Entry* const own = sent_header(headers, name);
  if (own && own->origin != HeaderOrigin::answer &&
      (identifies_message(name) || own->second.to_text() == value.to_text()))
    return;
  headers.set(name, std::move(value), HeaderOrigin::parameter);
}

}  // namespace drom
