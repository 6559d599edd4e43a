// The production clock: system time, and one Asio timer per sleeper.
#pragma once

#include <memory>

#include "drom/rt/clock.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

// `io` must outlive the clock.
std::unique_ptr<Clock> make_real_clock(boost::asio::io_context& io);

}  // namespace drom
