#include "observe/timed_producer.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "drom/config/config.hpp"
#include "observe/counters.hpp"
#include "observe/stalls.hpp"
#include "spi/attachments/late_send.hpp"

namespace drom {

SendMeter SendMeter::of(BuildContext& context, std::string_view endpoint) {
  Counters& counters = Counters::of(context);
  Durations& took = counters.sends(endpoint);
  return {counters.sends().find(mask_secrets(endpoint))->first, took, Stalls::of(context)};
}

milliseconds written_timeout(std::string uri, const std::vector<OptionText>& parameters,
                             const PropertySource& properties) {
  uri.erase(0, uri.find('?'));
  for (const OptionText& one : parameters) uri += '&' + one.name + '=' + one.text;
  milliseconds out{0};
  for (const std::string& option : fields_of<std::string>(uri, '&')) {
    std::string_view value = option;
    const std::string name = ascii_lower(trim(take_field(value, '='), "?"));
    if (name.find("timeout") == kNone && name != "deadline") continue;
    Diagnostics reported;
    const Result<milliseconds> limit =
        parse_duration(resolve_placeholders(value, properties, {}, reported).value_or(""));
    if (limit) out = std::max(out, *limit);
  }
  return out;
}

async<> TimedProducer::run(Batch& batch, Scope& scope) {
  const bool resumes = !batch.empty() && is_late(batch.front());
  const SteadyTime began =
      resumes ? attached<LateSend>(batch.front())->began : scope.clock.steady();
  const uint64_t serial = batch.empty() ? 0 : batch.front().serial;
  const Activity sending(meter_.stalls,
                         {Activity::Kind::send, serial, scope.route, scope.step, meter_.target,
                          meter_.written_timeout},
                         began);
  co_await inner_->run(batch, scope);
  const auto late = static_cast<size_t>(std::ranges::count_if(batch, is_late));
  const SteadyTime now = scope.clock.steady();
  meter_.took.add(now - began, batch.size() - late);
  meter_.stalls.moved(serial, now);
}

}  // namespace drom
