// `drom saga`: shows and repairs durable sagas.
#include "app/cli/own_tables.hpp"
#include "saga/operate/operate.hpp"
#include "saga/operate/stores.hpp"

namespace drom::cli {
namespace {

const OwnTables kSagaTables{
    "drom_saga", "", [](const sql::Syntax& syntax) { return durable::ddl(syntax, saga::tables()); },
    [](sql::Database& database, bool create) {
      return durable::prepare(database, saga::tables(), create, "drom saga init");
    }};

void add_saga_filters(operate::Verb& verb) {
  operate::Options& given = *verb.options;
  verb.filter("--name", given.type, "NAME", "Like --type: sagas of this name")->excludes("--type");
  verb.value("--status", given.status, "STATUS", "Sagas with this status")
      ->check(CLI::IsMember(
          std::vector<std::string>(std::begin(saga::kStatuses), std::end(saga::kStatuses))));
  verb.filter("--step", given.step, "STEP", "Sagas at this step, with any item");
  verb.filter("--error", given.error, "TEXT", "Sagas whose last error has this text in it");
}

}  // namespace

void add_saga(CLI::App& app, int& exit_code) {
  CLI::App& parent = *app.add_subcommand("saga", "Shows and repairs durable sagas");
  parent.require_subcommand(1);
  parent.footer("Examples:\n  drom saga status --watch\n  drom saga show order/42 --url shop.db");
  const auto add = [&](const std::string& name, const char* doc, const char* example) {
    operate::Verb verb(parent, name, doc,
                       "Examples:\n  drom saga " + name + " " + example + operate::kWhom);
    verb.options->scope = operate::Scope::sagas;
    verb.options->where.stores = saga::add_stores_of;
    return verb;
  };
  add_table_init(parent, kSagaTables, exit_code);

  operate::Verb counts = add("status", "Counts sagas by name, definition and status", "--watch 5");
  counts.watches();
  counts.asks(operate::show_summary, exit_code, ask_tables(kSagaTables));

  operate::Verb rows =
      add("list", "Lists sagas, oldest first; without a state the open ones", "--state parked");
  rows.ids()->expected(1)->allow_extra_args(false);
  rows.filters();
  rows.state();
  add_saga_filters(rows);
  rows.limit(100);
  rows.asks(operate::list_rows, exit_code, ask_tables(kSagaTables));

  operate::Verb one = add("show", "Shows a saga with its path, steps, signals and history",
                          "order/42 --url shop.db");
  one.ids()->required()->expected(1)->allow_extra_args(false);
  one.asks(operate::show_rows, exit_code, ask_tables(kSagaTables));

  for (const auto& [name, doc] :
       {std::pair("retry",
                  "Retries sagas now; with --all or a filter, but no state, the parked ones"),
        std::pair("compensate", "Compensates open sagas"),
        std::pair("abandon", "Ends sagas without further calls")}) {
    operate::Verb verb = add(name, doc, "order/42");
    verb.selection("All that it applies to");
    add_saga_filters(verb);
    for (const char* const flag : {"--all", "--step", "--error"})
      verb.app->get_option(flag)->excludes("items", "--id");
    verb.changes();
    if (name == std::string_view("abandon"))
      verb.app->add_flag("--yes", verb.options->yes, "Needed without the name of a saga");
    verb.asks(operate::repairs(name, ""), exit_code, ask_tables(kSagaTables));
  }
}

}  // namespace drom::cli
