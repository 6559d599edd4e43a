#include "app/cli/operate/bottleneck.hpp"

#include <algorithm>

namespace drom::cli::operate {
namespace {

constexpr int kReadings = 7;
constexpr int kMissesMax = 2;
constexpr milliseconds kBetweenReadings{50};
constexpr double kBusyShare = 0.85;

}  // namespace

std::vector<std::string> find_bottlenecks(Client& client, const Answer& routes) {
  if (routes["limits"].missing()) return {};      // an older process
  std::vector<std::pair<std::string, int>> seen;  // with the number of readings
  Answer last = routes;
  for (int taken = 1;; ++taken) {
    for (const Answer& limit : last["limits"].items()) {
      const bool has_lines = !limit["lines"].text().empty();
      const std::string advice =
          limit["subject"].text() + ": " +
          (has_lines ? limit["advice"].text() + "\n    " + limit["lines"].text()
                     : "raise " + limit["option"].text() + " (now " + limit["size"].text() + ")");
      auto known = std::ranges::find(seen, advice, [](const auto& one) { return one.first; });
      if (known == seen.end()) known = seen.emplace(has_lines ? seen.begin() : known, advice, 0);
      ++known->second;
    }
    std::erase_if(seen, [&](const auto& one) { return taken - one.second > kMissesMax; });
    if (seen.empty() && taken > kMissesMax) return {};
    if (taken == kReadings) break;
    client.pause(kBetweenReadings);
    const Result<Answer> next = client.get("routes");
    if (!next) return {};
    last = *next;
  }
  const auto grown = [&](const char* name) { return last[name].real() - routes[name].real(); };
  if (1000 * grown("loopSeconds") > kBusyShare * grown("now"))
    return {"the processor: raise --threads, or start more processes"};
  std::vector<std::string> out;
  out.reserve(seen.size());
  for (auto& [advice, readings] : seen) out.push_back(std::move(advice));
  return out;
}

}  // namespace drom::cli::operate
