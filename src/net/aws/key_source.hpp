// Where the keys for a signature come from. Event loop thread only.
#pragma once

#include "drom/rt/async.hpp"
#include "net/aws/signer.hpp"

namespace drom::aws {

class KeySource {
 public:
  virtual ~KeySource() = default;
  // Waits only if it has no valid keys. Errors: denied, not_connected; no message is to blame.
  virtual async<Result<Keys>> keys() = 0;
  // AWS has refused these keys. True if keys() might return others.
  virtual bool refused(const Keys& keys) = 0;
};

}  // namespace drom::aws
