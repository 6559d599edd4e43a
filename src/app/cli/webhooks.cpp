// `drom webhooks`: the operations on customers' endpoints, as commands.
#include "app/cli/offline_engine.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "app/cli/own_tables.hpp"
#include "base/controls.hpp"
#include "base/text.hpp"
#include "config/option_value.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"
#include "spi/step_support.hpp"

namespace drom::cli {
namespace {

using webhooks::Field;
using webhooks::Operation;

struct WebhookCommand {
  FileOptions routes;
  std::string name, customer, endpoint, attempt;
  std::map<std::string, std::vector<std::string>> fields;
  bool json = false;
};

// In the other commands, --url is a database.
std::string flag_of(std::string_view field) {
  return field == "url" ? "--endpoint-url" : "--" + dashed(field);
}

Result<Value> argument_of(const Field& field, const std::vector<std::string>& texts, WallTime now) {
  if (field.type == Field::Type::time) {
    const Result<int64_t> moment =
        operate::parse_moment(flag_of(field.name).c_str(), texts.back(), now);
    if (!moment) return moment.error();
    return Value(WallTime(milliseconds(*moment)));
  }
  if (field.type != Field::Type::texts && field.type != Field::Type::text_map)
    return Value(texts.back());
  List list;
  Object map;
  for (std::string_view text : texts) {
    if (field.type == Field::Type::texts) {
      for (const std::string_view one : webhooks::patterns_in(text)) list.emplace_back(one);
    } else if (!text.empty()) {
      if (text.find(':') == kNone)
        return Error(ErrorKind::config,
                     "write each value of " + flag_of(field.name) + " as 'Name: value'");
      const std::string_view name = take_field(text, ':');
      map.set(name, trim(text));
    }
  }
  return field.type == Field::Type::texts ? Value(std::move(list)) : Value(std::move(map));
}

void print_answer(const Operation& operation, const Value& answer, bool json) {
  if (answer.is_null()) return;
  if (json) return print_json(answer);
  if (!answer.is_list())
    return static_cast<void>(std::puts(escape_json_controls(to_json_pretty(answer)).c_str()));
  using Names = std::vector<const char*>;
  const bool endpoints = std::string_view(operation.answer).starts_with("Endpoint");
  const bool types = std::string_view(operation.answer).starts_with("EventType");
  const Names columns = types       ? Names{"name", "description"}
                        : endpoints ? Names{"id", "state", "url", "eventTypes", "error"}
                                    : Names{"id",      "time",    "eventId", "eventType",
                                            "attempt", "outcome", "status",  "error"};
  std::vector<std::vector<std::string>> table{{columns.begin(), columns.end()}};
  for (const Value& row : *answer.as_list()) {
    std::vector<std::string>& line = table.emplace_back();
    for (const char* const column : columns)
      line.push_back(operate::printable(operate::Answer(row)[column].text(), 80));
  }
  if (table.size() == 1)
    table[0].assign(1, types ? "no catalogue" : endpoints ? "no endpoints" : "no attempts");
  print_table(table);
}

int run_operation(const Operation& operation, WebhookCommand given) {
  if (given.routes.files.empty()) given.routes.files = {"."};
  int code = kOk;
  const std::unique_ptr<OfflineEngine> offline = OfflineEngine::open("", given.routes, code);
  if (!offline) return code;
  Engine& engine = offline->engine();
  const Result<webhooks::Service*> service = named_or_only<webhooks::Service>(
      engine.registry(), given.name, "bean drom.webhooks", "--name");
  if (!service) return operate::fail(service.error());
  if (!*service)
    return operate::fail(Error(ErrorKind::config, "these routes have no bean drom.webhooks",
                               "name the project's folder with --routes"));
  Exchange caller;
  webhooks::Call call{**service, caller, given.customer, given.endpoint, given.attempt};
  for (const Field& field : operation.fields) {
    if (given.fields[field.name].empty()) continue;
    Result<Value> value = argument_of(field, given.fields[field.name], engine.clock().wall());
    if (!value) return operate::fail(value.error());
    call.arguments.set(field.name, std::move(*value));
  }
  std::optional<Result<Value>> answer;
  engine.run_now(text_test::store_result(webhooks::perform(operation, std::move(call)), answer));
  const Result<Value> done =
      std::move(answer).value_or(Error(ErrorKind::bug, "the command did not end"));
  if (!done) return complain(done.error());
  print_answer(operation, *done, given.json);
  const Value* const outcome = done->is_object() ? done->as_object()->find("outcome") : nullptr;
  return operation.name == std::string_view("test") && outcome->raw() != "delivered" ? kFailed
                                                                                     : kOk;
}

void add_operation(CLI::App& parent, const Operation& operation, int& exit_code) {
  CLI::App* const verb = parent.add_subcommand(operation.name, operation.summary);
  const auto given = std::make_shared<WebhookCommand>();
  std::string example = std::string("Examples:\n  drom webhooks ") + operation.name;
  if (operation.has_customer) {
    verb->add_option("customer", given->customer, "Whose endpoints")
        ->type_name("CUSTOMER")
        ->required();
    example += " acme";
  }
  if (operation.path.find("{endpoint}") != kNone) {
    verb->add_option("endpoint", given->endpoint, "Its id")->type_name("ENDPOINT")->required();
    example += " billing";
  }
  if (operation.path.find("{attempt}") != kNone) {
    verb->add_option("attempt", given->attempt, "Its id")->type_name("ATTEMPT")->required();
    example += " 42";
  }
  for (const Field& field : operation.fields) {
    static constexpr std::array kTypeNames{"TEXT", "N", "A,B", "'NAME: VALUE'", "TIME", "DURATION"};
    verb->add_option(flag_of(field.name), given->fields[field.name],
                     std::string(trim(field.doc, ".")))
        ->type_name(kTypeNames.at(static_cast<size_t>(field.type)))
        ->allow_extra_args(false)
        ->required(field.required);
    if (field.required)
      example += " " + flag_of(field.name) +
                 (field.type == Field::Type::time ? " 3d" : " https://example.com/in");
  }
  verb->add_option("--routes", given->routes.files,
                   "The routes with the bean drom.webhooks; by default those of this folder")
      ->type_name("FILE|DIR")
      ->allow_extra_args(false);
  verb->add_option("-D,--define", given->routes.defines, "Sets a property for the routes")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  verb->add_option("--name", given->name, "The bean, if there are several")->type_name("NAME");
  verb->add_flag("--json", given->json, "Prints JSON in one line");
  verb->footer(example);
  verb->callback([&operation, given, &exit_code] { exit_code = run_operation(operation, *given); });
}

async<Result<void>> prepare_webhooks(sql::Database& database, std::string name, bool create) {
  const webhooks::Tables tables(database, std::move(name));
  co_return co_await tables.prepare(create);
}

}  // namespace

void add_webhooks(CLI::App& app, int& exit_code) {
  CLI::App& parent = *app.add_subcommand("webhooks", "Manages the webhook endpoints of customers");
  const auto name = std::make_shared<std::string>();
  const OwnTables tables{"drom_timer", "the tables of the webhooks are there\n",
                         [name](const sql::Syntax& syntax) {
                           return durable::ddl(syntax, webhooks::Tables::all(*name));
                         },
                         [name](sql::Database& database, bool create) {
                           return prepare_webhooks(database, *name, create);
                         }};
  add_table_init(parent, tables, exit_code);
  parent.get_subcommand("init")
      ->footer("Examples:\n  drom webhooks init --name hooks --dialect postgres")
      ->add_option("--name", *name, "The name of the bean drom.webhooks")
      ->type_name("NAME")
      ->required()
      ->check([](const std::string& text) {
        const Result<void> fit = webhooks::Tables::check_name(text);
        return fit ? "" : fit.error().message();
      });
  for (const Operation& operation : webhooks::operations())
    add_operation(parent, operation, exit_code);
  parent.require_subcommand(1)->footer(
      "Examples:\n  drom webhooks add acme --endpoint-url https://example.com/in --event-types 'order.*'\n"
      "  drom webhooks recover acme billing --since 2026-12-01\n\n"
      "They work on the database; no process has to run.\n"
      "Exit codes: 0, 1 refused or a failed test event, 64 wrong call, 78 wrong routes.");
}

}  // namespace drom::cli
