// mock: records messages for tests. The test API is in drom/connectors/mock.hpp.
#pragma once

#include "drom/connectors/mock.hpp"

namespace drom {

// Also binds the Mocks of this registry.
void register_mock_connector(Registry& registry);

}  // namespace drom
