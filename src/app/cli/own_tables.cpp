#include "app/cli/own_tables.hpp"

#include "sql/dialect/syntax.hpp"

namespace drom::cli {
namespace {

int with_tables(const OwnTables& tables, const operate::Options& given, bool create) {
  int code = kOk;
  const auto session = DatabaseSession::open(given.where.url, create, code);
  if (!session) return code;
  session->about(tables.main);
  const Result<void> there = session->run(tables.prepare(session->database(), create));
  if (!there) return complain(there.error());
  if (create) std::fputs(tables.ready, stdout);
  return kOk;
}

}  // namespace

void add_table_init(CLI::App& parent, const OwnTables& tables, int& exit_code) {
  CLI::App* const verb =
      parent.add_subcommand("init", "Prints the SQL of the tables, or creates them");
  verb->footer("Examples:\n  drom " + parent.get_name() + " init --url shop.db --apply");
  const auto given = std::make_shared<operate::Options>();
  verb->add_option(
      "--url", given->where.url,
      "The database: an SQLite file, postgresql://..., mysql://... or sqlserver://...");
  const CLI::Option* const name = verb->add_option("--dialect", "Which SQL to print without --url")
                                      ->check(CLI::IsMember(sql::dialect_names()))
                                      ->default_str("sqlite");
  const CLI::Option* const apply = verb->add_flag("--apply")
                                       ->description("Create them in the database of --url")
                                       ->needs("--url");
  verb->callback([=, &exit_code] {
    const std::string& url = given->where.url;
    const sql::Dialect dialect =
        sql::dialect_of_place(url.empty() ? name->as<std::string>() + "://" : url);
    const sql::Syntax& syntax = sql::Syntax::of(dialect);
    if (*apply)
      exit_code = with_tables(tables, *given, true);
    else
      std::fputs((syntax.script_start() + tables.ddl(syntax)).c_str(), stdout);
  });
}

operate::Ask ask_tables(const OwnTables& tables) {
  return [tables](const operate::Options& given, const operate::Command& command) {
    if (!given.where.is_database()) return operate::ask_one(given, command);
    const int code = with_tables(tables, given, false);
    return code != kOk ? code : operate::ask_one(given, command);
  };
}

}  // namespace drom::cli
