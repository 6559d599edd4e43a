// AWS compares signatures with its own clock, and holds a long poll for real seconds. So these use
// real time also where the routes run on virtual time. Event loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>

#include "rt/real_clock.hpp"

namespace drom::aws {

class RealTime final : public boost::asio::io_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  // The clock lives as long as `io`.
  static Clock& of(boost::asio::io_context& io) {
    return *boost::asio::use_service<RealTime>(io).clock_;
  }
  explicit RealTime(boost::asio::io_context& io) : service(io), clock_(make_real_clock(io)) {}

 private:
  void shutdown() override {}

  std::unique_ptr<Clock> clock_;
};

}  // namespace drom::aws
