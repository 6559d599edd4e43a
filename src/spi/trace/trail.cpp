#include "spi/trace/trail.hpp"

namespace drom {
namespace {

constexpr std::string_view kCaught = "CamelExceptionCaught";
constexpr std::string_view kRoute = "CamelFailureRouteId";
constexpr std::string_view kEndpoint = "CamelFailureEndpoint";
constexpr std::string_view kSentTo = "CamelToEndpoint";

}  // namespace

std::string camel_uri(std::string_view uri) {
  const size_t colon = uri.find(':');
  if (colon == std::string_view::npos || uri.substr(colon + 1).starts_with("//"))
    return std::string(uri);
  return std::string(uri.substr(0, colon + 1)).append("//").append(uri.substr(colon + 1));
}

void note_target(Exchange& exchange, std::string_view uri) {
  exchange.sent_to = nullptr;
  // Parameters may hold secrets.
  exchange.properties.set(kSentTo, camel_uri(uri.substr(0, uri.find('?'))));
}

void note_failure(Exchange& exchange, std::string_view route) {
  // ${exchangeProperty.CamelExceptionCaught.message} reads the error itself; this is its text for
  // programs.
  exchange.properties.set(kCaught, exchange.caught->what);
  exchange.properties.set(kRoute, route);
  const Value* const sent = exchange.properties.find(kSentTo);
  if (exchange.sent_to) {
    exchange.properties.set(kEndpoint, *exchange.sent_to);
  } else if (sent) {
    exchange.properties.set(kEndpoint, *sent);
  } else {
    exchange.properties.erase(kEndpoint);
  }
}

void forget_failure(Exchange& exchange) {
  exchange.properties.erase(kRoute);
  exchange.properties.erase(kEndpoint);
}

}  // namespace drom
