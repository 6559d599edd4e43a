// The catalogue of a bean: the types of its events, with descriptions and examples. Load time, and
// then any thread.
#pragma once

#include "drom/config/config.hpp"

namespace drom::webhooks {

struct EventType {
  std::string name, description;
  Value example;  // can be null
};

class EventCatalogue {
 public:
  // Reads the file of the option eventTypes, if there is one. Errors: config.
  static Result<EventCatalogue> read(const Config& config);

  const std::vector<EventType>& types() const { return types_; }
  const EventType* find(std::string_view name) const;
  // Fails with `data` for the first pattern that fits no type. Without a catalogue all fit.
  Result<void> check(const std::vector<std::string_view>& patterns) const;

 private:
  std::vector<EventType> types_;
};

}  // namespace drom::webhooks
