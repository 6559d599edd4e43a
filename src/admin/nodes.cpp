#include "admin/nodes.hpp"

#include <map>
#include <set>

#include "admin/api_json.hpp"
#include "admin/runtime_file.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "rt/process_stats.hpp"
#include "sql/lease/leases.hpp"

namespace drom::admin {

async<Result<Value>> read_nodes(std::vector<sql::Database*> databases, bool with_self) {
  std::map<std::string, std::set<std::string>> holds;  // by process
  if (with_self) holds[process_name()];
  for (sql::Database* const database : databases) {
    const Result<std::vector<sql::LeaseHolder>> holders = co_await sql::lease_holders(*database);
    if (!holders) co_return holders.error();
    for (const sql::LeaseHolder& holder : *holders)
      holds[valid_utf8(holder.process)].insert(valid_utf8(holder.resource));
  }
  const std::vector<LocalEngine> near = local_engines();
  List nodes;
  for (const auto& [process, resources] : holds) {
    const size_t at = process.find('@');
    int64_t pid = 0;
    const bool named = at != std::string::npos && to_number(process.substr(0, at), pid);
    nodes.push_back(json({{"host", named ? process.substr(at + 1) : ""},
                          {"pid", pid},
                          {"owner", process},
                          {"self", process == process_name()},
                          {"holds", List(resources.begin(), resources.end())}}));
    for (const LocalEngine& other : near)
      if (process == std::to_string(other.pid) + process_name().substr(process_name().find('@')))
        nodes.back().object().set("url", other.url);
  }
  co_return json({{"nodes", nodes}});
}

}  // namespace drom::admin
