// The bean that keeps sagas in memory. Sagas that are open when the process ends are lost.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

BeanInfo memory_saga_service_bean();

}  // namespace drom
