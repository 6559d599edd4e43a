// What a step reads of its message: the sum of what its options declare. Load time.
#pragma once

#include "spi/load/option_reads.hpp"

namespace drom {

// By its options and clauses, but not by the steps inside.
Reads own_reads_of(const StepSpec& step, BuildContext& context);
// With the steps inside.
Reads reads_of(const StepSpec& step, BuildContext& context);
// True if it can see the number of rows that a statement has changed.
bool reads_update_count(const Reads& reads);

struct ResolvedTarget {
  std::string path;     // the content of the file that it names, if it is code
  std::string options;  // those of the URI and of `parameters`
};
ResolvedTarget resolved_target(const StepSpec& send, BuildContext& context);

}  // namespace drom
