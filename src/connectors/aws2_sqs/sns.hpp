// The component aws2-sns. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::sqs {

ComponentInfo sns_component();

}  // namespace drom::sqs
