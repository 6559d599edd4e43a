#include "connectors/aws2_s3/endpoint.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/option_reads.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::s3 {
namespace {

// A target needs no right to list, so for it a refused listing proves nothing.
async<> examine_bucket(std::shared_ptr<Bucket> bucket, std::string prefix, bool lists,
                       aws::Client& client, Findings& out) {
  aws::Request asked = bucket->request("GET", "ListObjectsV2");
  asked.query.emplace_back("list-type", "2");
  asked.query.emplace_back("max-keys", "1");
  if (!prefix.empty()) asked.query.emplace_back("prefix", prefix);
  const Result<http::Response> response = co_await client.call(asked);
  if (response)
    out.ok("can list the bucket");
  else if (response.error().type == "NoSuchBucket" && bucket->auto_creates())
    out.ok("the bucket will be created");
  else if (response.error().type == "AccessDenied" && !lists)
    out.skip("the keys may not list the bucket, and other rights cannot be tried without a change");
  else
    aws::report(response.error(), out);
}

class BucketEndpoint final : public Endpoint,
                             public OnDemand,
                             public Examined,
                             public EndpointSpans {
 public:
  BucketEndpoint(Config config, const Dialect& dialect, std::shared_ptr<Bucket> bucket,
                 BuildContext& context)
      : config_(std::move(config)),
        dialect_(dialect),
        bucket_(std::move(bucket)),
        context_(context) {}

  // A send that is kept in an outbox finds its endpoint by this name.
  std::string uri() const override {
    return named_with({"operation", "keyName", "prefix", dialect_.only_key,
                       dialect_.destination_bucket, "destinationObjectName"},
                      true);
  }

  DeliverySemantics semantics() const {
    DeliverySemantics out;
    out.effect = is("putObject") || is("copyObject") || is("deleteObject") ? SendEffect::repeatable
                                                                           : SendEffect::none;
    // Such a key differs in each attempt.
    if (is("putObject") &&
        text_reads(config_.text("keyName"), config_.where("keyName"), context_).varying)
      out.effect = SendEffect::each_time;
    if (is("putObject")) out.channel = "s3:" + bucket_->name() + "/" + folder();
    out.key_header = dialect_.header("MessageKey");
    out.obeyed_headers = {std::string(dialect_.key_header)};
    return out;
  }
  EndpointTraits traits() const override {
    return {.stable_name = named_with({"prefix", dialect_.only_key}, false),
            .has_subscriber = config_.flag("deleteAfterRead"),
            .semantics = semantics()};
  }

  SpanFacts fixed_facts(SpanLevel level) const override {
    std::string method = is("listObjects") ? "listObjectsV2" : config_.text("operation");
    if (is("getObjectRange")) method = "getObject";
    method.front() = static_cast<char>(method.front() & ~' ');
    SpanFacts out{"S3." + method, SpanKind::client};
    if (level == SpanLevel::route) {
      out = SpanFacts{"process " + bucket_->name(), SpanKind::consumer};
    } else {
      out.attributes.set("rpc.system.name", "aws-api");
      out.attributes.set("rpc.method", "S3/" + method);
    }
    const aws::Settings& settings = bucket_->client()->settings();
    out.attributes.set("aws.s3.bucket", bucket_->name());
    out.attributes.set("cloud.region", settings.region);
    add_server(out, settings.http.target.host, settings.http.target.port);
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route)
      notes.header("aws.s3.key", exchange, dialect_.key_header);
    else if (is("putObject") && !exchange.failed())
      notes.header("aws.s3.key", exchange, dialect_.header("ProducedKey"));
  }

  DoctorCheck check(EndpointUse use) override {
    if (use == EndpointUse::computed) return {};
    const bool lists = use == EndpointUse::source && !config_.has(dialect_.only_key);
    return bucket_check(bucket_, lists ? config_.text("prefix") : "", lists || is("listObjects"),
                        context_);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    Result<std::unique_ptr<Producer>> made = make_target(config_, dialect_, bucket_, context_);
    if (!is("putObject")) return made;
    return with_call_ids(std::move(made), context_,
                         {.endpoint = named_with({"keyName"}, false), .names_parts = true});
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Result<SourceOptions> options = read_source_options(config_, dialect_, bucket_, context_);
    if (!options) return std::move(options.error());
    options->uri = uri();
    return make_source(std::move(*options), context_.shard());
  }

  bool only_reads() const override {
    return !config_.flag("deleteAfterRead") && !config_.flag("moveAfterRead");
  }
  Result<std::unique_ptr<Consumer>> make_poller() override {
    Result<SourceOptions> options = read_source_options(config_, dialect_, bucket_, context_);
    if (!options) return std::move(options.error());
    options->uri = uri();
    options->polling = PollOptions::on_demand();
    if (!options->only_key.empty()) options->retry_delay = milliseconds(0);
    return make_source(std::move(*options), context_.shard());
  }

 private:
  bool is(std::string_view operation) const { return config_.text("operation") == operation; }

  // The folder that a source reads, or that a put writes to.
  std::string folder() const {
    std::string key = config_.text("keyName");
    if (key.empty()) key = config_.text("prefix");
    key = key.substr(0, key.find("${"));
    return key.substr(0, key.rfind('/') + 1);
  }

  std::string named_with(std::initializer_list<const char*> options, bool with_server) const {
    std::string out = dialect_.scheme + (":" + bucket_->name());
    char separator = '?';
    const auto add = [&](const std::string& name, const std::string& value) {
      out += std::exchange(separator, '&') + name + "=" + value;
    };
    for (const char* const name : options)
      if (config_.given(name)) add(name, config_.text(name));
    // The name of a bucket is unique in AWS, but not among other servers.
    const aws::Settings& settings = bucket_->client()->settings();
    if (with_server && settings.own_endpoint) add("endpoint", settings.http.target.authority());
    return out;
  }

  Config config_;
  const Dialect& dialect_;
  std::shared_ptr<Bucket> bucket_;
  BuildContext& context_;
};

template <const Dialect& kDialect>
ConfigSpec spec_of() {
  return endpoint_spec(kDialect);
}

template <const Dialect& kDialect>
Result<std::unique_ptr<Endpoint>> make_bucket_endpoint(const Config& config,
                                                       BuildContext& context) {
  Result<std::shared_ptr<Bucket>> bucket =
      read_bucket(config.text(kDialect.bucket), config, kDialect, context);
  if (!bucket) return std::move(bucket.error());
  return std::unique_ptr<Endpoint>(
      std::make_unique<BucketEndpoint>(config, kDialect, std::move(*bucket), context));
}

template <const Dialect& kDialect>
ComponentInfo component() {
  ComponentInfo info{kDialect.scheme, spec_of<kDialect>, make_bucket_endpoint<kDialect>};
  info.message_id_headers = {kDialect.key_header, kDialect.header("ETag"),
                             kDialect.header("LastModified")};
  info.stubbed_by_star = true;
  return info;
}

}  // namespace

DoctorCheck bucket_check(const std::shared_ptr<Bucket>& bucket, std::string prefix, bool lists,
                         BuildContext& context) {
  return aws::client_check(context, bucket->client(),
                           std::bind_front(examine_bucket, bucket, std::move(prefix), lists));
}

}  // namespace drom::s3

namespace drom {

void register_aws2_s3_connector(Registry& registry) {
  for (const s3::Dialect& dialect : {s3::kAws, s3::kMinio})
    add_usage_rules(
        registry, dialect.scheme,
        {.needs = {{OptionSide::source,
                    {"destinationBucketPrefix", "destinationBucketSuffix", "removePrefixOnMove"},
                    {"moveAfterRead=true"}}},
         .reused_name = {{"deleteAfterRead=true", "moveAfterRead=true"},
                         {dialect.key_header, dialect.header("BucketName")},
                         dialect.header("ETag")},
         .names_errors = true});
  registry.add(s3::component<s3::kAws>());
  registry.add(s3::component<s3::kMinio>());
  registry.add(s3::claim_store_bean());
}

}  // namespace drom
