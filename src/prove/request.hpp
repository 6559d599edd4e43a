// All that the receiver of a send can see beside its operation and body. Event loop thread only.
#pragma once

#include "prove/stage.hpp"

namespace drom::prove {

inline constexpr const char* kContentType = "content type";

// An object with `parts` and `labels`, each of texts by name, and with `answers` if the route waits for
// what the target says. A cure can add a label: an id, or a content type. The texts are digests, since some are secrets.
Value request_of(const Exchange& exchange, Scope& scope, Producer& real, const Described& endpoint,
                 const std::string& content_type);

}  // namespace drom::prove
