// A row of the table of endpoints, ready for use. Applications write these rows too, so any column
// can be wrong. Pure; any thread.
#pragma once

#include <array>

#include "connectors/webhook/customers/keyring.hpp"
#include "connectors/webhook/customers/tables.hpp"
#include "connectors/webhook/signed_request.hpp"
#include "net/http/wire/url.hpp"

namespace drom::webhooks {

struct EndpointRow {
  // Followed by a WHERE clause.
  static constexpr const char* kSelect =
      "SELECT seq, customer, id, url, secret, old_secret, headers, old_secret_until, event_types, "
      "description, rate_limit, state, failing_since, last_error, login, older_secrets, locked FROM {endpoints} ";
  EndpointRow(const List& columns, const Keyring& keyring, const http::WebhookNames& names);

  std::string label() const { return "endpoint " + id + " of customer " + customer; }
  // Those that sign at this time, which is in milliseconds since 1970.
  std::vector<std::string> keys_at(int64_t now) const;
  // The statements that encrypt its plain secrets; with `anew`, also those under an earlier key.
  std::vector<sql::Command> seal(const Tables& tables, const Keyring& keyring, bool anew) const;

  int64_t number = 0;  // also its line in the queue
  std::string customer, id, url, event_types, description, state, last_error;
  int64_t old_secret_until = 0, rate_limit = 0, failing_since = 0;  // 0: none
  bool locked_by_operator = false;                                  // the column `locked`
  std::array<std::string, 5> stored;  // secret, old_secret, headers, login and older_secrets
  bool locked = false;                // no key opens them
  std::string secret;
  Object headers, login;
  // Oldest first; the last can be that of the column old_secret.
  struct OldSecret {
    std::string text;
    int64_t until = 0;  // 0: for ever
    std::vector<std::string> keys;
  };
  std::vector<OldSecret> old_secrets;

  std::string fault;  // why nothing can be sent to it
  http::Url target;
  std::vector<std::string> keys;
  std::string header_lines;
};

// Errors: data.
Result<std::string> lines_of_headers(const Object& headers, const Object& login,
                                     const http::WebhookNames& names);
// `patterns` are separated by commas or blanks, and * stands for any text. None: all types.
bool wants_type(std::string_view patterns, std::string_view type);
bool fits_pattern(std::string_view pattern, std::string_view text);
// Whether it reads as one pattern.
bool is_pattern(std::string_view text);
std::vector<std::string_view> patterns_in(std::string_view patterns);
// Without the parts that can be a login.
std::string shown_url(std::string_view url);

}  // namespace drom::webhooks
