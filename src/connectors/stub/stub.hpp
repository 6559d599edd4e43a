// stub: replaces an endpoint for `--stub SCHEMES` and tests, and accepts any parameters. Messages
// go to the route that consumes the same stub, or are discarded if there is none.
#pragma once

namespace drom {

class Registry;

void register_stub_connector(Registry& registry);

}  // namespace drom
