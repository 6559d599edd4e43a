// file: reads files from a directory and writes files into it. A handled file moves to .camel (or
// to `move`) only when its route has succeeded; a written file appears under its name only when it
// is complete and on the disk. Unlike Camel, the producer ignores the header CamelFileName unless
// the route sets fileName=${header.CamelFileName}: remote input must not choose files.
#pragma once

namespace drom {

class Registry;

void register_file_connector(Registry& registry);

}  // namespace drom
