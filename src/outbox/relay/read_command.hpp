// Chooses the statement for a read of the claim relay, and binds it. Pure.
#pragma once

#include "drom/base/json.hpp"
#include "outbox/relay/blocked_rows.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

inline sql::Command read_command(const Statements& statements, const Syntax& syntax,
                                 const ReadRequest& request,
                                 const std::optional<BlockedRows::Jump>& jump) {
  List keys(request.busy_keys.begin(), request.busy_keys.end());
  if (jump) keys.insert(keys.end(), jump->keys.begin(), jump->keys.end());
  const std::optional<RowRange> busy = RowRange::of(request.ids_of_busy, request.busy_ids);
  List params{busy ? busy->fingerprints : Value(id_list(syntax.dialect, request.busy_ids)),
              to_json(Value(std::move(keys))), static_cast<int64_t>(request.max)};
  if (request.all_buckets && !request.untried && !jump && request.bytes == 0)
    return {statements.read_all, std::move(params)};
  std::vector<int64_t> buckets(request.buckets.begin(), request.buckets.end());
  for (int64_t b = 0; request.all_buckets && b < kLeaseBuckets; ++b) buckets.push_back(b);
  params.emplace_back(id_list(syntax.dialect, buckets));
  if (request.bytes > 0) {
    params.emplace_back(static_cast<int64_t>(request.bytes));
    if (busy) params.emplace_back(busy->first);
    return {busy ? statements.read_past_range : statements.read_ahead, std::move(params)};
  }
  const std::string& text = request.untried ? statements.read_untried : statements.read_some;
  if (!jump) return {text, std::move(params)};
  params.emplace_back(jump->floor);
  return {above_floor(syntax, text), std::move(params)};
}

}  // namespace drom::outbox
