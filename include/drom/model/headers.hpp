// Wire headers: an ordered list of named values. Names are case-insensitive, the first spelling is
// kept. Headers are data; nothing in the engine takes a target, operation or credential from them.
// Not synchronised.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/base/value.hpp"

namespace drom {

enum class HeaderOrigin : uint8_t {
  route,      // set by a step, or part of a message that a connector received
  request,    // a field of the incoming request; not echoed in the response
  parameter,  // route-only, e.g. a path, query or form parameter, which a link's author names
  answer,     // a field of an HTTP server's response
  server,     // a credential that a step set for a server; never returned to a caller
};

class Headers {
 public:
  // Binds as a pair: `for (const auto& [name, value] : headers)`.
  struct Entry : std::pair<std::string, Value> {
    template <class V>
    Entry(std::string name, V&& value, HeaderOrigin from)
        : pair(std::move(name), std::forward<V>(value)), origin(from) {}
    HeaderOrigin origin;
  };

  const Value* find(std::string_view name) const;
  // Text of a header, or "" when it is absent or not text.
  std::string_view text(std::string_view name) const;
  void set(std::string_view name, Value value, HeaderOrigin origin = HeaderOrigin::route);
  // Appends in place without checking for a duplicate name. For codecs that have already checked.
  template <class V>
  void append(std::string name, V&& value, HeaderOrigin origin = HeaderOrigin::route) {
    entries_.emplace_back(std::move(name), std::forward<V>(value), origin);
  }
  // Shadows a header of the same name, which remains until the name is set or erased. A request
  // field shadowed by a parameter is therefore still forwarded to a server.
  void set_before(std::string_view name, Value value, HeaderOrigin origin);
  void set_origin(HeaderOrigin origin);  // of all headers
  template <class Predicate>
  void set_origin_if(HeaderOrigin origin, Predicate predicate) {
    for (Entry& entry : entries_)
      if (predicate(std::as_const(entry))) entry.origin = origin;
  }
  bool erase(std::string_view name);
  void clear() { entries_.clear(); }
  size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  void reserve(size_t n) { entries_.reserve(n); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }
  template <class Predicate>
  void erase_if(Predicate predicate) {
    std::erase_if(entries_, [&](const Entry& e) { return predicate(e); });
  }

 private:
  void drop_from(size_t begin, std::string_view name);

  std::vector<Entry> entries_;
};

// True for headers that no producer sends: engine metadata, and request parameters that no step has
// set.
bool is_local_header(const Headers::Entry& entry);

// True when a name or a text value holds CR, LF or NUL, which no protocol allows.
bool has_header_injection(std::string_view text);

// True for engine metadata: "kafka.topic", "CamelFileName", ...
bool is_engine_header(std::string_view name);

// True for credentials and per-hop headers (Host, Content-Length ...). They are not sent to a
// broker or stored in a row unless named explicitly.
bool is_private_header(std::string_view name);
// True for headers omitted when a message goes to a broker or into a row: local headers, private
// headers, and HTTP fields that describe one request, response or body (Accept, Range, ETag ...)
// and were not set by a step.
bool stays_behind(const Headers::Entry& entry);
// The origin for a header received from a broker. Credentials belong to the sender, not the route.
HeaderOrigin received_origin(std::string_view name);

}  // namespace drom

template <>
struct std::tuple_size<drom::Headers::Entry> : std::integral_constant<size_t, 2> {};
template <size_t I>
struct std::tuple_element<I, drom::Headers::Entry>
    : std::tuple_element<I, std::pair<std::string, drom::Value>> {};
