// Sends that a data source keeps in an outbox until its transaction has committed: the store, and
// the step sendCaptured, which delivers them. Load time.
#pragma once

namespace drom {

class Registry;

void register_kept_sends(Registry& registry);

}  // namespace drom
