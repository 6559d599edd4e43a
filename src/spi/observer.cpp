#include "spi/observer.hpp"

namespace drom {

ObserverBoard& ObserverBoard::of(Lifetime& engine) {
  return engine.shared<ObserverBoard>(std::make_shared<ObserverBoard>);
}

void ObserverBoard::add(Observer& observer) { observers_.push_back(&observer); }

void ObserverBoard::remove(Observer& observer) { std::erase(observers_, &observer); }

std::string to_hex(const TraceId& trace) {
  std::string out;
  for (const uint8_t byte : trace) {
    out += "0123456789abcdef"[byte >> 4U];
    out += "0123456789abcdef"[byte & 15U];
  }
  return out;
}

}  // namespace drom
