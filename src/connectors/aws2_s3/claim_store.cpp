// The bean drom.s3ClaimStore: one object per ticket, with the label as metadata.
#include "spi/claim_store.hpp"

#include "base/not_found.hpp"
#include "connectors/aws2_s3/download.hpp"
#include "connectors/aws2_s3/endpoint.hpp"
#include "connectors/aws2_s3/metadata.hpp"
#include "connectors/aws2_s3/upload.hpp"
#include "spi/background_work.hpp"

namespace drom::s3 {
namespace {

constexpr size_t kClaimPartBytes = size_t{25} << 20U;
constexpr size_t kClaimMemoryMax = size_t{1} << 30U;

class BucketClaimStore final : public ClaimStore {
 public:
  BucketClaimStore(std::shared_ptr<Bucket> bucket, std::string prefix, aws::Pairs fields,
                   TaskGroup& tasks)
      : bucket_(std::move(bucket)),
        prefix_(std::move(prefix)),
        fields_(std::move(fields)),
        tasks_(tasks) {}

  // An outage of the bucket must not prevent the start.
  async<Result<void>> open() override { co_return Result<void>(); }

  async<Result<void>> put(std::string ticket, Claim claim, Exchange&) override {
    Upload what;
    what.key = prefix_ + ticket;
    what.fields = fields_;
    what.body = std::move(claim.content.body);
    what.stream = std::move(claim.content.stream);
    what.part_bytes = kClaimPartBytes;
    Metadata metadata;
    metadata[kClaimMetadata] = claim.label;
    if (const Result<void> fits = append_metadata(metadata, what.fields); !fits) co_return fits;
    const Result<Written> written = co_await upload(bucket_, std::move(what), tasks_);
    co_return written ? Result<void>() : written.error();
  }

  async<Result<std::optional<Claim>>> get(std::string ticket, Exchange&) override {
    const DownloadRules rules{.memory_max = kStreamedFromBytes, .body_max = kClaimMemoryMax};
    Result<Download> got = co_await download(bucket_, prefix_ + ticket, rules);
    if (!got && is_not_found(got.error())) co_return std::optional<Claim>();
    if (!got) co_return std::move(got.error());
    std::optional<Claim> out;
    out.emplace().label = got->object.metadata[kClaimMetadata];
    if (out->label.empty())
      co_return Error(ErrorKind::data, "an object of the claim store in '" + bucket_->name() +
                                           "' has lost its metadata " + kClaimMetadata);
    const bool streamed =
        out->label.starts_with(Claim::kStreamed) || got->object.size > kClaimMemoryMax;
    if (got->stream && streamed) {
      out->content.stream = std::move(got->stream);
      co_return out;
    }
    if (got->stream) {
      Result<std::string> content = co_await next_block(*got->stream, SIZE_MAX);
      if (!content) co_return std::move(content.error());
      got->content = Bytes(std::move(*content));
    }
    out->content.body = std::move(got->content);
    co_return out;
  }

  async<Result<void>> remove(std::string ticket) override {
    return bucket_->remove(prefix_ + ticket);
  }

  async<Result<void>> purge(std::string bound) override {
    Listing listing;
    listing.prefix = prefix_;
    do {
      Result<Page> page = co_await bucket_->list(listing);
      if (!page) co_return std::move(page.error());
      for (const Listed& listed : page->objects) {
        if (!listed.key.starts_with(prefix_)) continue;
        const std::string_view name = std::string_view(listed.key).substr(prefix_.size());
        if (name >= bound) co_return Result<void>();  // keys are listed in order
        if (!is_ticket(name)) continue;
        const Result<void> removed = co_await bucket_->remove(listed.key);
        if (!removed) co_return removed;
      }
      listing.token = std::move(page->next_token);
    } while (!listing.token.empty());
    co_return Result<void>();
  }

 private:
  std::shared_ptr<Bucket> bucket_;
  std::string prefix_;
  aws::Pairs fields_;
  TaskGroup& tasks_;
};

ConfigSpec claim_store_spec() {
  ConfigSpec spec;
  spec.name = "drom.s3ClaimStore";
  spec.title = "S3 claim store";
  spec.doc =
      "Keeps the payloads of claimCheck in a bucket of S3 or of a compatible server. A streamed "
      "body is written and read in parts.";
  add_bucket_options(spec, kAws);
  spec.options.push_back(
      {.name = "prefix", .doc = "The start of the keys of the payloads.", .fallback = "claims/"});
  spec.options.push_back(claim_retention_option());
  spec.example =
      "- beans:\n    - name: payloads\n      type: drom.s3ClaimStore\n"
      "      properties: {bucketNameOrArn: payloads, region: eu-west-1, "
      "useDefaultCredentialsProvider: true}\n";
  return spec;
}

Result<void> make_claim_store(const std::string& name, const Config& config,
                              BuildContext& context) {
  Result<std::shared_ptr<Bucket>> bucket =
      read_bucket(config.text(kAws.bucket), config, kAws, context);
  if (!bucket) return std::move(bucket.error());
  Result<aws::Pairs> fields = read_storage_fields(config, kAws);
  if (!fields) return std::move(fields.error());
  DoctorCheck check = bucket_check(*bucket, config.text("prefix"), true, context);
  check.subject = "claim store " + name;
  check.where = config.where();
  add_check(context, std::move(check));
  bind_claim_store(
      name,
      std::make_shared<BucketClaimStore>(std::move(*bucket), config.text("prefix"),
                                         std::move(*fields), BackgroundWork::of(context).tasks),
      config, context);
  return {};
}

}  // namespace

BeanInfo claim_store_bean() {
  return {"drom.s3ClaimStore", claim_store_spec, make_claim_store, {}};
}

}  // namespace drom::s3
