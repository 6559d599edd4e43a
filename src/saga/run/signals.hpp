// The messages that reach a named saga by its correlation: signals, an order to compensate, and the
// question for its status. Event loop thread only.
#pragma once

#include "drom/expr/expression.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom::saga {

struct Address;
struct Node;
struct Record;
class SignalWait;
class Store;

// The signal that ends a saga with completionMode MANUAL.
inline constexpr const char* kCompleteEvent = "complete";
// A header of a stored signal that only one round of a loop may take.
inline constexpr const char* kRoundHeader = "round";

struct Signal {
  std::string name, correlation, event, message_id;
  bool fails_if_late = false, fails_if_unmatched = false;
  const EvalScope* scope = nullptr;  // of the step that sends it
  std::optional<size_t> round = {};  // of the innermost loop around the wait, from 0
};
// These join the transaction of the exchange. The header SagaSignal says what became of a signal.
async<Result<void>> signal(Node& node, Signal signal, Exchange& exchange);
async<Result<void>> compensate(Node& node, Signal signal, Exchange& exchange);
// For a signal with a round: true if those that are stored already will end its wait in that round.
async<Result<bool>> is_round_taken(Store& store, Address at, SignalWait wait, Signal signal,
                                   UnitOfWork& unit);
// An operator's signal, which needs no node. See send_signal().
async<Result<void>> store_signal(Store& store, UnitOfWork& unit, const Record& record,
                                 std::string event, Value body);
// Sets the headers of report(), and as the body the result of a completed saga, else null.
async<Result<void>> ask_status(Node& node, Signal signal, Exchange& exchange);

struct Standing {
  std::string id, status, step, error, rejection;
  Value result = {};
};
// All empty if there is no such saga.
async<Result<Standing>> standing_of(Node& node, std::string name, std::string correlation,
                                    UnitOfWork* unit);
void report(Exchange& exchange, const Standing& saga);
bool turned_back(std::string_view status);

}  // namespace drom::saga
