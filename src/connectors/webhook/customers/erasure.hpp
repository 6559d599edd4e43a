// Deletes what is left of an endpoint that is gone: its backlog, and its log with the bodies. Each
// statement takes a bounded number of rows. Event loop thread only.
#pragma once

#include <map>

#include "connectors/webhook/customers/tables.hpp"

namespace drom::webhooks {

// These delete up to `rows_max` rows, and return whether that was all. With `customer`, the attempts
// for another one stay.
async<Result<bool>> erase_log(const Tables& tables, Exchange& caller, int64_t endpoint,
                              int64_t rows_max, const std::string& customer = {});
// Deliveries in flight are left to their process.
async<Result<bool>> erase_backlog(const Tables& tables, Exchange& caller, int64_t endpoint,
                                  int64_t rows_max);

// The next endpoints that have a log, by their seq, each with the customer of its first attempt.
// Empty at the end.
async<Result<std::map<int64_t, std::string>>> logged_endpoints(const Tables& tables,
                                                               Exchange& caller, int64_t after);
// Those of `endpoints` that have no row. A row-level policy can hide any, and then there are none.
async<Result<std::vector<int64_t>>> deleted_among(const Tables& tables, Exchange& caller,
                                                  std::vector<int64_t> endpoints);

}  // namespace drom::webhooks
