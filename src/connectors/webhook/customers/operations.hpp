// What can be done with the endpoints of one customer. The HTTP API, its OpenAPI document, the
// customers' page and `drom webhooks` are all made from this list. Event loop thread only.
#pragma once

#include <span>

#include "connectors/webhook/customers/service.hpp"

namespace drom::webhooks {

struct Field {
  enum class Type : uint8_t {
    text,
    number,
    texts,
    text_map,
    time,      // milliseconds since 1970 after check_arguments()
    duration,  // milliseconds after it
  };
  const char* name;
  Type type;
  const char* doc;
  bool required = false;
};

struct Call {
  Service& service;
  Exchange& caller;  // whose unit of work it joins
  std::string customer;
  std::string endpoint = {}, attempt = {};  // {endpoint} and {attempt} of the path
  Object arguments = {};
  std::string_view route = {}, step = {};  // that serve the request; empty for a command
  bool by_customer = false;                // on its page
};

// An operation only gets rows of the customer.
struct Loaded : Call {
  const Keyring& keyring;
  std::optional<EndpointRow> row = {};        // that of `endpoint`
  std::unique_ptr<UnitOfWork> own_unit = {};  // for take_turn()

  const Tables& tables() const { return service.tables(); }
  const EndpointRow& named() const { return row.value(); }  // NOLINT(*-optional-access)
  WallTime now() const { return service.now(); }
  // Null for a missing argument, too.
  Value argument(std::string_view name) const {
    const Value* const found = arguments.find(name);
    return found ? *found : Value();
  }
};

struct Operation {
  const char* name;
  const char* method;     // empty: it is only a command
  std::string_view path;  // below the customer, if it has one
  const char* summary;
  const char* answer;  // the name of its schema; with [] for a list
  async<Result<Value>> (*run)(Loaded& call);
  std::vector<Field> fields = {};
  int status = 200;
  bool for_customers = true;
  bool has_customer = true;
};
std::span<const Operation> operations();

// The caller's faults are errors with a `status` of 4xx.
async<Result<Value>> perform(const Operation& operation, Call call);
Error refusal(int status, std::string what);
// Sets Loaded::row. Fails with 404.
async<Result<void>> load_endpoint(Loaded& call);
// Waits for the other operations that have called it, until their transactions end. What was read
// before can be outdated, so it loads the endpoint again.
async<Result<void>> take_turn(Loaded& call);
// Commits, unless the transaction is the caller's. perform() calls it at the end.
async<Result<void>> end_turn(Loaded& call);
// The refusal of a customer who wants to do this with an endpoint that the operator has locked.
std::optional<Error> barred_by_lock(const Loaded& call, const EndpointRow& row, const char* what);
Error locked_out(const EndpointRow& row);
Value time_or_null(int64_t stored);

Object fields_of_json(std::initializer_list<std::pair<std::string_view, Value>> fields);

// endpoint_operations.cpp
async<Result<std::vector<EndpointRow>>> endpoints_of(Loaded& call);
async<Result<Value>> list_endpoints(Loaded& call);
async<Result<Value>> add_endpoint(Loaded& call);
async<Result<Value>> show_endpoint(Loaded& call);
async<Result<Value>> change_endpoint(Loaded& call);
async<Result<Value>> delete_endpoint(Loaded& call);
async<Result<Value>> pause_endpoint(Loaded& call);
async<Result<Value>> resume_endpoint(Loaded& call);
async<Result<Value>> lock_endpoint(Loaded& call);
async<Result<Value>> unlock_endpoint(Loaded& call);
// Deletes Loaded::row, and up to `rows_max` rows of its backlog and of its log. Upkeep does the rest.
async<Result<void>> erase_endpoint(Loaded& call, int64_t rows_max);
// Changes the row as `assignments` say, which begin at $2, and makes its retries due.
async<Result<void>> update_endpoint(Loaded& call, std::string assignments, List params);

// secret_operations.cpp
Result<std::string> chosen_secret(const Loaded& call);
async<Result<Value>> show_secret(Loaded& call);
async<Result<Value>> rotate_secret(Loaded& call);

// customer_operations.cpp
struct Link {
  std::string customer;  // empty: the token is unknown, or has expired
  std::string return_url;
};
async<Result<Link>> link_of_token(Service& service, Exchange& caller, std::string token);
async<Result<Value>> make_link(Loaded& call);
async<Result<Value>> delete_customer(Loaded& call);
async<Result<Value>> list_event_types(Loaded& call);
async<Result<Value>> claim_database(Loaded& call);

// attempt_operations.cpp
async<Result<Value>> test_endpoint(Loaded& call);
async<Result<Value>> list_attempts(Loaded& call);
async<Result<Value>> show_attempt(Loaded& call);
async<Result<Value>> resend_attempt(Loaded& call);
async<Result<Value>> resend_failed(Loaded& call);

}  // namespace drom::webhooks
