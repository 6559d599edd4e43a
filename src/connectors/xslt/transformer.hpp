// Compiles and applies XSLT 1.0 with libxslt, in the child process of a Sandbox. The child opens no
// file: it asks the engine for ("file", absolute path), and takes null for a refusal.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::xslt {

// The request [path] compiles a stylesheet, and returns the names of its parameters.
// The request [path, input, parameters by name, as bytes] returns the result.
// A child keeps each stylesheet under its path, so a Sandbox serves one version of the files.
Sandbox::Serve make_transformer();

}  // namespace drom::xslt
