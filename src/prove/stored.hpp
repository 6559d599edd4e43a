// Reads what the routes of a trial have stored, and adjusts their scratch databases. Event loop thread.
#pragma once

#include "prove/stage.hpp"

namespace drom::prove {

// Records the rows of the routes' own tables, the work in the engine's stores, and the files.
async<Result<void>> record_facts(Stage& stage, BuildContext& context);

// True if a store has work that should move by itself.
async<bool> has_moving_work(BuildContext& context);

// A server's clock is not virtual. So the times in the engine's tables move back instead, and leases
// and delays end as if this time had passed.
async<> age_tables(const Scenario& scenario, BuildContext& context, milliseconds passed);

// A server skips the generated ids of a transaction that has rolled back. Other ids in one of the
// clean runs show what depends on them.
async<> skip_generated_ids(const Scenario& scenario, BuildContext& context);

}  // namespace drom::prove
