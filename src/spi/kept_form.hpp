// A second interface of a Producer to which lists and maps mean more than their JSON text. A send
// that waits in a table keeps only text, bytes and simple headers. Event loop thread only.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

class KeptForm {
 public:
  virtual ~KeptForm() = default;
  // Rewrites the message so that the producer sends the same after it was stored.
  virtual void prepare_to_keep(Message& message) const = 0;
};

}  // namespace drom
