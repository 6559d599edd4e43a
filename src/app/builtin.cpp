#include "app/kamelet_finder.hpp"
#include "credentials/login.hpp"
#include "drom/app.hpp"
#include "durable/sql_groups.hpp"
#include "eip/steps.hpp"
#include "net/aws/beans.hpp"
#include "resilience/policies.hpp"
#include "rest/routes.hpp"
#include "spi/memory_idempotent_repository.hpp"
#include "sql/inbox/sql_idempotent_repository.hpp"
#include "sql/sql.hpp"

namespace drom {

// Written by the build (cmake/DromPlugin.cmake): registers each connector, format and language.
void register_plugins(Registry& registry);

namespace {

void register_for_one_thread(Registry& registry) {
  register_steps(registry);
  register_plugins(registry);
  register_resilience(registry);
  registry.add_expander({"rest", expand_rests});
  register_kamelet_finder(registry);
  credentials::register_credentials(registry);
  aws::register_beans(registry);
  sql::register_sql(registry);
  register_sql_idempotent(registry);
  durable::register_sql_groups(registry);
  register_memory_idempotent_repository(registry);
}

}  // namespace

void register_builtin(Registry& registry) { registry.per_thread(register_for_one_thread); }

}  // namespace drom
