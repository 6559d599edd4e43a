// A small pool of worker threads shared by an engine's file: endpoints. A directory always uses the
// same thread. Event loop thread.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>

#include "rt/lane.hpp"

namespace drom::file {

class Lanes {
 public:
  explicit Lanes(boost::asio::io_context& io) : io_(io) {}

  std::shared_ptr<Lane> lane(const std::string& directory) {
    std::shared_ptr<Lane>& slot = lanes_[std::hash<std::string>()(directory) % lanes_.size()];
    if (!slot) slot = std::make_shared<Lane>(io_, "file");
    return slot;
  }

 private:
  boost::asio::io_context& io_;
  std::array<std::shared_ptr<Lane>, 4> lanes_;
};

}  // namespace drom::file
