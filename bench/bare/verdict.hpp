// The exit code of a benchmark. run.sh tells a missed target from a benchmark that is broken.
#pragma once

namespace drom::bench {

inline int verdict(bool kept) { return kept ? 0 : 3; }

}  // namespace drom::bench
