// A row of the table of endpoints, ready for use. Applications write these rows too, so any column
// can be wrong. Pure; any thread.
#pragma once

#include <array>

#include "connectors/webhook/customers/keyring.hpp"
#include "connectors/webhook/customers/tables.hpp"
#include "net/http/wire/url.hpp"

namespace drom::webhooks {

struct EndpointRow {
  // Followed by a WHERE clause.
  static constexpr const char* kSelect =
      "SELECT seq, customer, id, url, secret, old_secret, headers, old_secret_until, event_types, "
      "description, rate_limit, state, failing_since, last_error FROM {endpoints} ";
  EndpointRow(const List& columns, const Keyring& keyring);

  std::string label() const { return "endpoint " + id + " of customer " + customer; }
  // The statements that encrypt its plain secrets; with `anew`, also those under an earlier key.
  std::vector<sql::Command> seal(const Tables& tables, const Keyring& keyring, bool anew) const;

  int64_t number = 0;  // also its line in the queue
  std::string customer, id, url, event_types, description, state, last_error;
  int64_t old_secret_until = 0, rate_limit = 0, failing_since = 0;  // 0: none
  std::array<std::string, 3> stored;  // the columns secret, old_secret and headers
  bool locked = false;                // no key opens them
  std::string secret;
  Object headers;

  std::string fault;  // why nothing can be sent to it
  http::Url target;
  std::vector<std::string> keys, old_keys;
  std::string header_lines;
};

// Errors: data.
Result<std::string> lines_of_headers(const Object& headers);
// `patterns` are separated by commas or blanks, and * stands for any text. None: all types.
bool wants_type(std::string_view patterns, std::string_view type);
std::vector<std::string_view> patterns_in(std::string_view patterns);
// Without the parts that can be a login.
std::string shown_url(std::string_view url);

}  // namespace drom::webhooks
