// The bean drom.sqlSagaService. It binds a SagaService and a saga::Node under its name. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::saga {

BeanInfo sql_service_bean();

}  // namespace drom::saga
