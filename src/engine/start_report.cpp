#include "engine/start_report.hpp"

#include "base/utf8.hpp"

namespace drom {
namespace {

constexpr size_t kRoutesMax = 10;
constexpr size_t kSourceMax = 60;  // bytes; the source of a `sql:` route is its statement

// "orders (timer:orders), mails (outbox:mails) and 3 more"
std::string list(const std::vector<RouteAtStart>& routes, bool run) {
  std::string out;
  size_t count = 0;
  for (const RouteAtStart& route : routes) {
    if (route.runs != run || ++count > kRoutesMax) continue;
    if (count > 1) out += ", ";
    out.append(route.id)
        .append(" (")
        .append(abbreviated(route.source, kSourceMax, kSourceMax))
        .append(")");
  }
  if (count > kRoutesMax) out += " and " + std::to_string(count - kRoutesMax) + " more";
  return out;
}

}  // namespace

std::string start_report(const std::vector<RouteAtStart>& routes,
                         const std::vector<std::string>& servers) {
  const std::string running = list(routes, true);
  const std::string waiting = list(routes, false);
  std::string out = "running: " + (running.empty() ? "no route" : running);
  if (!waiting.empty()) out += "; not yet: " + waiting;
  for (const std::string& server : servers) out += "; " + server;
  return out;
}

}  // namespace drom
