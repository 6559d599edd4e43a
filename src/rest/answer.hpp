// The last step of a rest operation: bindingMode auto, prettyPrint and enableNoContentResponse.
#pragma once

#include "drom/spi/processor.hpp"
#include "rest/model.hpp"

namespace drom {

// Null if the operation has none of these options.
ProcessFunction make_rest_answer(const RestModel& model, const RestOperation& operation);

}  // namespace drom
