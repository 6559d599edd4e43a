#include "admin/access.hpp"

#include <sys/random.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "admin/api_spec.hpp"
#include "base/host_name.hpp"
#include "base/text.hpp"
#include "config/option_value.hpp"
#include "rt/process_stats.hpp"
#include "spi/trace/observer.hpp"

namespace drom::admin {
namespace {

constexpr size_t kTokenMin = 16;

// The time does not depend on where the two differ.
bool is_secret(std::string_view given, std::string_view secret) {
  if (secret.empty()) return false;
  size_t difference = given.size() ^ secret.size();
  for (size_t i = 0; i < given.size(); ++i)
    difference |= static_cast<unsigned char>(given[i] ^ secret[i % secret.size()]);
  return difference == 0;
}

std::string given_token(BuildContext& context, const std::string& property) {
  std::string token = resolved_property(context.properties(), property).value_or("");
  if (token.empty() || token.size() >= kTokenMin) return token;
  context.log().warn("management", property + " has fewer than 16 characters and is not used");
  return {};
}

// One for the process, so that a link outlives a reload of the routes. Empty admits nobody.
const std::string& made_token() {
  static const std::string token = [] {
    TraceId bytes{};
    return ::getentropy(bytes.data(), bytes.size()) == 0 ? to_hex(bytes) : "";
  }();
  return token;
}

std::string_view without_port(std::string_view authority) {
  if (authority.starts_with('[')) return authority.substr(1, authority.find(']') - 1);
  return authority.substr(0, authority.find(':'));
}

bool is_address(std::string_view host) {
  boost::system::error_code ec;
  boost::asio::ip::make_address(std::string(host), ec);
  return !ec;
}

bool has_name(const std::vector<std::string>& names, std::string_view host) {
  return std::ranges::any_of(names, [&](const std::string& name) { return iequals(name, host); });
}

}  // namespace

Access::Access(BuildContext& context, const std::string& host)
    : token_(given_token(context, kToken)),
      read_token_(given_token(context, kReadToken)),
      given_(!token_.empty()),
      own_names_{"localhost", host_name(), host},
      allowed_(split_list(resolved_property(context.properties(), kAllowedHosts).value_or(""))) {
  if (!given_) token_ = made_token();
  if (read_token_ == token_ && given_)
    context.log().warn("management", std::string(kReadToken) + " equals " + kToken +
                                         ", so it can also change things");
}

// An entry with a port admits only that port.
bool Access::is_listed(std::string_view authority) const {
  return has_name(allowed_, authority) || has_name(allowed_, without_port(authority));
}

Result<void> Access::check_origin(const http::Request& request) const {
  const std::string hint = "if it is yours, add it to " + std::string(kAllowedHosts);
  const std::string_view host = without_port(request.host);
  if (!is_address(host) && !has_name(own_names_, host) && !is_listed(request.host))
    return problem(403, "wrong_host",
                   "the Host '" + request.host.substr(0, 100) + "' is no name of this process",
                   hint);
  if (!request.headers.find("Origin")) return {};
  const std::string_view origin = request.headers.text("Origin");
  const size_t scheme = origin.find("://");
  if (scheme != kNone) {
    const std::string_view site = origin.substr(scheme + 3);
    if (iequals(site, request.host) || is_listed(site)) return {};
  }
  return problem(403, "wrong_origin",
                 "a page of '" + std::string(origin.substr(0, 100)) + "' may not use this API",
                 hint);
}

Result<bool> Access::check_token(const http::Request& request) const {
  constexpr std::string_view kScheme = "Bearer ";
  const std::string_view header = request.headers.text("Authorization");
  if (iequals(header.substr(0, kScheme.size()), kScheme)) {
    const std::string_view token = trim(header.substr(kScheme.size()));
    if (is_secret(token, token_)) return true;
    if (is_secret(token, read_token_)) return false;
  }
  return problem(401, "unauthorized", "the token is missing or wrong",
                 given_ ? "send that of drom.management.token in the header Authorization"
                        : "`drom console` prints a link with it, for the user of the process");
}

}  // namespace drom::admin
