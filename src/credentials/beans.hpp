// The bean types of this layer. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::credentials {

BeanInfo command_bean();
BeanInfo oauth_bean();
BeanInfo entra_bean();

}  // namespace drom::credentials
