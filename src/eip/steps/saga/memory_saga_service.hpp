// The bean that keeps sagas in memory. Sagas that are open when the process ends are lost.
#pragma once

#include "drom/spi/build_context.hpp"
#include "spi/saga_service.hpp"

namespace drom {

// Each such bean is also bound as this type, by which it is told from a durable service.
class SagasInMemory : public SagaService {};

BeanInfo memory_saga_service_bean();

// Makes the service `memory` with the default options. It becomes the service of saga blocks only
// if they have no other.
void add_default_memory_sagas(const Location& where, BuildContext& context);

}  // namespace drom
