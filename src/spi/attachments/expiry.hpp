// When the stored event of a message expires, for a step that stores the message again. Event loop
// thread only.
#pragma once

#include "drom/base/time.hpp"
#include "model/attachment.hpp"

namespace drom {

struct EventExpiry {  // a lasting attachment
  SteadyTime at;
};

}  // namespace drom
