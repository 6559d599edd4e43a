// What a written option reads of its message, for decisions that are made apart from the building of
// its step. The option is compiled for that, and its expressions are asked. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// An expression that does not compile reads everything; its step reports the mistake.
Reads option_reads(const OptionText& option, BuildContext& context);
// What each ${...} in a text reads, such as in a URI or a statement. Placeholders must be resolved.
// A text can also name a shared variable by itself, as `global:a` does.
Reads text_reads(std::string_view text, const Location& where, BuildContext& context);

// A text that cannot be resolved stays as it is written; its step reports that.
std::string resolved_text(const OptionText& option, BuildContext& context);

}  // namespace drom
