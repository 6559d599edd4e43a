// Evaluates XPath 1.0 with libxml2, in the child process of a Sandbox.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::xpath {

// The settings of a request are [form, namespaces by prefix]. The form is a value of resultQName;
// with NODESET, nodes are returned as a list of texts.
Result<Value> serve(const List& request, const Sandbox::Ask& ask);

}  // namespace drom::xpath
