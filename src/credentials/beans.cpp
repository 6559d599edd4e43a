#include "credentials/beans.hpp"

#include "credentials/login.hpp"

namespace drom::credentials {

void register_credentials(Registry& registry) {
  for (const BeanInfo& info : {command_bean(), oauth_bean(), entra_bean()}) {
    registry.add(info);
    registry.allow_copies(PartKind::bean_type, info.type);
  }
}

}  // namespace drom::credentials
