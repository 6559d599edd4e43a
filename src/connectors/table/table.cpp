// table: a database table as a source that is polled by a position, or as the target of a copy.
#include "connectors/table/source.hpp"
#include "connectors/table/target.hpp"
#include "drom/spi/registry.hpp"
#include "spi/capabilities.hpp"
#include "spi/option_sides.hpp"
#include "spi/traits.hpp"
#include "sql/data_source.hpp"

namespace drom {
namespace tables {
namespace {

class TableEndpoint final : public Endpoint, public Examined {
 public:
  TableEndpoint(Config config, sql::Database& database, BuildContext& context)
      : config_(std::move(config)), database_(database), context_(context) {}
  std::string uri() const override { return "table:" + config_.text("table"); }
  EndpointTraits traits() const override { return {.stored = true}; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return make_source(config_, database_, context_);
  }
  DoctorCheck check(EndpointUse use) override {
    return use == EndpointUse::source ? source_check(config_, database_, context_) : DoctorCheck();
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return make_target(config_, database_, context_);
  }

 private:
  Config config_;
  sql::Database& database_;
  BuildContext& context_;
};

ConfigSpec table_spec() {
  ConfigSpec spec;
  spec.name = "table";
  spec.title = "Table";
  spec.doc =
      "Copies rows without SQL. As a target it applies plain records, Debezium's change events and "
      "those of debezium-postgres to a table. As a source it polls a table by a counter or a time.";
  spec.syntax = "table:table";
  spec.consumes = spec.produces = true;
  spec.free_prefixes = {"additionalProperties."};
  add_group(spec.options, OptionSide::both,
            {{.name = "table",
              .doc = "The table, as NAME or SCHEMA.NAME. In a target, * stands for the name that "
                     "a message gives; see `allowedNames`.",
              .example = "orders",
              .required = true,
              .path = true},
             {.name = "dataSource",
              .type = OptionType::reference,
              .doc = "The data source; not needed when there is only one.",
              .example = "#orders"}});
  add_group(spec.options, OptionSide::target, target_options());
  add_group(spec.options, OptionSide::source, source_options());
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: direct:save\n"
      "      steps:\n"
      "        - to: table:orders\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_table(const Config& config, BuildContext& context) {
  const Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return database.error();
  return std::unique_ptr<Endpoint>(std::make_unique<TableEndpoint>(config, **database, context));
}

}  // namespace
}  // namespace tables

void register_table_connector(Registry& registry) {
  registry.add(ComponentInfo{
      .scheme = "table", .spec = tables::table_spec, .make = tables::make_table, .local = true});
  registry.allow_copies(PartKind::component, "table");  // a source stays on one thread
}

}  // namespace drom
