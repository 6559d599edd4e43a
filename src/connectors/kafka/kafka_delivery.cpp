#include "connectors/kafka/kafka_delivery.hpp"

namespace drom::kafka {
namespace {

std::string written_acks(const Reader& r) {
  const std::string& written = r.text("acks", "requestRequiredAcks");
  if (written == "leader") return "1";
  if (written == "none") return "0";
  return written == "-1" ? "all" : written;
}

void read_acks(const Reader& r, const Config& endpoint, Delivery& out) {
  const Location& where = endpoint.given("requestRequiredAcks")
                              ? endpoint.where("requestRequiredAcks")
                              : r.of("acks").where("acks");
  const std::string written = "acks=" + r.text("acks", "requestRequiredAcks");
  out.acks = written_acks(r);
  out.idempotent = r.flag("enableIdempotence");
  if (out.acks == "all") return;
  if (out.idempotent && (r.given("enableIdempotence") || !out.transaction_prefix.empty())) {
    out.acks = "all";
    out.warnings.push_back(
        {where,
         written + " runs as acks=all, which " +
             (out.transaction_prefix.empty() ? "enableIdempotence" : "a transaction") + " needs",
         "leave acks out"});
    return;
  }
  out.idempotent = false;
  out.warnings.push_back(
      {where,
       written + " gives up guarantees: when a broker fails, sent records can be lost, repeated "
                 "or out of order",
       "leave acks out: all is the default"});
}

// With several requests in flight, a broker can write the second without the first. Idempotence
// does not prevent that for a producer that is new to the partition (decision 11).
void read_in_flight(const Reader& r, const Settings& additional, Delivery& out) {
  constexpr const char* kOvertakes = " lets a record overtake a retried one of the same key";
  for (const auto& [name, value] : additional)
    if (name.starts_with("max.in.flight") && value != "1")
      out.warnings.push_back({r.of("additionalProperties").where("additionalProperties"),
                              std::string(name).append("=").append(value).append(kOvertakes),
                              "leave it out"});
  const int64_t wanted = r.integer("maxInFlight");
  if (wanted == 1) return;
  const Location& where = r.of("maxInFlight").where("maxInFlight");
  const std::string written = "maxInFlight=" + std::to_string(wanted);
  if (r.flag("enableIdempotence")) {
    out.warnings.push_back({where, written + " runs as 1, which keeps the order per key",
                            "leave it out; with enableIdempotence=false it is obeyed"});
    return;
  }
  out.max_in_flight = wanted;
  out.warnings.push_back({where, written + kOvertakes, "leave it out to keep the order"});
}

}  // namespace

Delivery read_delivery(const Reader& r, const Config& endpoint, const Settings& additional) {
  Delivery out;
  for (const char* const name : {"transactionalIdPrefix", "transactionalId", "transactionIdPrefix"})
    if (out.transaction_prefix.empty()) out.transaction_prefix = endpoint.text(name);
  read_acks(r, endpoint, out);
  read_in_flight(r, additional, out);
  out.retries = r.integer("retries");
  if (out.idempotent && out.retries == 0) {
    out.retries = 1;
    out.warnings.push_back({r.of("retries").where("retries"),
                            "retries=0 runs as 1, which an idempotent producer needs",
                            "leave it out; a retry writes no record twice"});
  }
  return out;
}

}  // namespace drom::kafka
