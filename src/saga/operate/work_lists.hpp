// Counts and finds the sagas of one service by the indexes that the runners need anyway. None of
// these has the status or the age, so a few thousand open sagas are sorted, and more are listed in
// the order of an index. Event loop thread only.
#pragma once

#include "saga/operate/work_view.hpp"

namespace drom::saga {

async<Result<work::Counts>> count_phases(sql::Database& database, std::string service);

struct IdPage {
  std::vector<std::string> ids;
  std::string next = {};
};
// For a query without text and key.
async<Result<IdPage>> page_of_ids(sql::Database& database, std::string service, work::Query query);
// The sagas of any service that `text` can name: by their id, an idempotency key, their correlation,
// or NAME/CORRELATION.
async<Result<std::vector<std::string>>> ids_named(sql::Database& database, std::string text);

}  // namespace drom::saga
