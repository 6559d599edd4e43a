// sftp: the source and the target of src/files on an SFTP server.
#include "connectors/sftp/examine.hpp"
#include "connectors/sftp/options.hpp"
#include "connectors/sftp/server.hpp"
#include "expr/guess.hpp"
#include "files/file_endpoint.hpp"
#include "spi/capabilities.hpp"
#include "spi/checkup.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::sftp {
namespace {

class SftpEndpoint final : public Endpoint, public Examined, public OnDemand {
 public:
  SftpEndpoint(Options options, std::string file_name, BuildContext& context)
      : o_(std::move(options)),
        file_name_(std::move(file_name)),
        services_{context.shard(), server_of(o_.settings, o_.login, context)},
        context_(context) {}

  std::string uri() const override { return o_.source.uri; }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    warn_of_delete();
    o_.source.route = &RouteGraph::current(context_).downstream;
    return file::make_consumer(o_.source, services_);
  }
  bool only_reads() const override { return o_.source.only_reads(); }
  Result<std::unique_ptr<Consumer>> make_poller() override {
    warn_of_delete();
    return file::make_poller(o_.source, services_);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    std::unique_ptr<Producer> made = file::make_producer(o_.target, services_.files);
    // `file:` then hands a large file over as a stream.
    if (made->takes_streams() && !(context_.in_unit() && o_.target.transacted))
      RouteGraph::current(context_).downstream.splits_stream = true;
    if (o_.target.file_name) return made;
    return with_call_ids(std::move(made), context_, {.endpoint = uri()}, TypeOf::nothing);
  }

  DeliverySemantics semantics() const {
    DeliverySemantics out;
    bool adds = o_.target.exist == file::FileExist::append;
    // Such a name differs in each attempt.
    for (const char* const varying : {"exchangeId", "${id}", "date:now", "uuid", "random"})
      adds = adds || file_name_.contains(varying);
    out.effect = adds ? SendEffect::each_time : SendEffect::repeatable;
    out.channel = uri();
    out.obeyed_headers = {"CamelFileName", "CamelOverruleFileName"};
    return out;
  }
  EndpointTraits traits() const override { return {.semantics = semantics()}; }

  DoctorCheck check(EndpointUse use) override {
    return {.server = o_.source.server + o_.login.id() + o_.settings.key_file,
            .run = std::bind_front(examine_server, services_.files, o_, use)};
  }

 private:
  void warn_of_delete() const {
    if (!o_.unguarded_delete) return;
    context_.diagnostics().warning(
        code_of({Guess::unsafe_combination, "partial-file"}), *o_.unguarded_delete,
        "a file whose upload pauses is read in part and deleted, and its rest is lost",
        "set readLock=changed or doneFileName; write readLock=none if the sender renames complete "
        "files");
  }

  Options o_;
  std::string file_name_;  // as written
  file::Services services_;
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_sftp(const Config& config, BuildContext& context) {
  Result<Options> options = read_options(config, context);
  if (!options) return options.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<SftpEndpoint>(std::move(*options), config.text("fileName"), context));
}

}  // namespace
}  // namespace drom::sftp

namespace drom {

void register_sftp_connector(Registry& registry) {
  add_usage_rules(registry, "sftp", file::folder_rules());
  ComponentInfo info = file::with_file_traits({"sftp", sftp::sftp_spec, sftp::make_sftp});
  info.stubbed_by_star = true;
  registry.add(std::move(info));
}

}  // namespace drom
