#include "chaos/database_faults.hpp"

#include <stdexcept>

#include "chaos/dice.hpp"

namespace drom::chaos {
namespace {

constexpr const char* kNetwork = "network: ";
constexpr const char* kDiskFull = "disk full";
// SQL Server's reply does not name the statement, and its requests are in UTF-16.
constexpr std::string_view kTdsCommit("C\0O\0M\0M\0I\0T\0 \0T", 15);

}  // namespace

DatabaseFaults::DatabaseFaults(uint16_t port, DatabaseServer* server, const SmallDisk* disk,
                               FaultLog& log)
    : server_(server), disk_(disk), log_(log) {
  if (port != 0) proxy_ = std::make_unique<FaultProxy>(port);
}

void DatabaseFaults::look_after() {
  if (heal_ns_ != 0 && now_ns() >= heal_ns_) {
    heal_ns_ = 0;
    proxy_->heal();
    log_.end(kNetwork);
  }
  if (empty_ns_ != 0 && now_ns() >= empty_ns_) empty_disk();
  // A server may give up for want of room, and later than the room is back. Whoever supervises it
  // starts it again.
  if (empty_ns_ == 0 && server_ && server_->ended()) restart("database ended on the full disk");
}

void DatabaseFaults::disturb_network(uint64_t& dice) {
  if (heal_ns_ != 0) return;
  const size_t choice = roll(dice, std::size(kProxyFaults) + 4);
  if (choice < std::size(kProxyFaults)) {
    ProxyFault fault;
    fault.mode = kProxyFaults[choice];
    log_.begin(std::string(kNetwork) + to_string(fault.mode));
    proxy_->set(fault);
    heal_ns_ = in(milliseconds(50 + roll(dice, 250)));
  } else if (choice < std::size(kProxyFaults) + 3) {
    proxy_->cut_reply_at("COMMIT");
    proxy_->cut_reply_to(std::string(kTdsCommit));
    log_.add(std::string(kNetwork) + "reply to COMMIT cut");
  } else {
    proxy_->cut_reply_after(roll(dice, 400));
    log_.add(std::string(kNetwork) + "reply cut");
  }
}

void DatabaseFaults::fill_disk(uint64_t& dice) {
  if (empty_ns_ != 0) return;
  log_.begin(kDiskFull);
  if (!disk_->fill()) throw std::runtime_error("the disk could not be filled");
  empty_ns_ = in(milliseconds(100 + roll(dice, 400)));
}

void DatabaseFaults::empty_disk() {
  disk_->make_room();
  empty_ns_ = 0;
  log_.end(kDiskFull);
}

void DatabaseFaults::restart(const char* why) {
  log_.begin_outage(why);
  if (!server_->crash_and_restart()) throw std::runtime_error(server_->trouble());
  log_.end(why);
}

void DatabaseFaults::crash() {
  if (empty_ns_ != 0) empty_disk();  // it could not start
  restart("database crash and restart");
}

void DatabaseFaults::heal() {
  if (proxy_) proxy_->heal();
  heal_ns_ = 0;
  if (empty_ns_ != 0) empty_disk();
  look_after();
}

}  // namespace drom::chaos
