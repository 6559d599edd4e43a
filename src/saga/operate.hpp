// What `drom saga` reads and changes. It needs no routes: running processes make the calls.
// `which` is an id or NAME/CORRELATION. Stored messages are never shown. Event loop thread only.
#pragma once

#include "saga/store.hpp"

namespace drom::saga {

struct Filter {
  std::string name, status;  // empty: any name, any open status
  int limit = 100;
};

async<Result<sql::Rows>> count(Store& store);
async<Result<sql::Rows>> list(Store& store, Filter filter);
async<Result<Value>> show(Store& store, std::string which);
// `verb` is retry, compensate or abandon. It goes into the history with `note`.
async<Result<Status>> repair(Store& store, std::string which, std::string verb, std::string note);

}  // namespace drom::saga
