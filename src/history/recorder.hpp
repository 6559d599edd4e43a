// The observer of one shard: chooses the spans that tell a message's story. Event loop thread only.
#pragma once

#include "history/settings.hpp"
#include "history/tray.hpp"

namespace drom::history {

class Recorder final : public Observer {
 public:
  // `masked` replaces the secrets that the engine has read.
  Recorder(Settings settings, std::shared_ptr<Tray> tray,
           std::function<std::string(std::string)> masked)
      : settings_(std::move(settings)), tray_(std::move(tray)), masked_(std::move(masked)) {}

  bool wants(const StepPlace& place) const override { return settings_.records(place.route); }
  void ended(const StepPlace& place, const Exchange& exchange, const Span& span) override;

 private:
  // How often one message has come to the same end at one place.
  struct Tally {
    uint32_t tag = 0;
    uint32_t count = 0;
    uint32_t kept = 0;     // `count` at the latest that was recorded
    uint32_t kept_at = 0;  // seconds
  };

  void add_keys(const Exchange& exchange, const Span& span);
  bool is_repetition(const StepPlace& place, const Exchange& exchange);

  Settings settings_;
  std::shared_ptr<Tray> tray_;
  std::function<std::string(std::string)> masked_;
  std::vector<Tally> tallies_;  // by hash; a collision restarts a count
  // Kept between calls for their memory.
  Entry entry_;
  std::vector<std::string> header_keys_;
};

}  // namespace drom::history
