// Runs a compiled program in libjq: the values to it and back, and the answers to the questions of the
// prelude. It runs in the child process.
#pragma once

extern "C" {
#include <jq.h>
}

#include "rt/sandbox.hpp"

namespace drom::jq {

// The list of the outputs.
Result<Value> run_in_libjq(jq_state* state, const Value& input, const Sandbox::Ask& ask);

Error would_round();
// Like the functions of libjq, those named take_ free their argument.
std::string take_text(jv value);

}  // namespace drom::jq
