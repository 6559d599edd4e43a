// An optional interface of a Producer that publishes an InOnly exchange, and makes an InOut one a
// request. Inside `transacted`, only a request whose reply is read leaves before the commit.
#pragma once

#include <cstdint>

namespace drom {

class Asking {
 public:
  enum class Asks : uint8_t {
    no,
    yes,
    unsure,  // no option tells of a reply, and such sends usually publish: it waits, with a warning
  };
  virtual ~Asking() = default;
  virtual Asks asks() const = 0;
};

}  // namespace drom
