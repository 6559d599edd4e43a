// The parts of the connector, and their options. Load time, event loop thread.
#pragma once

#include "connectors/aws2_s3/bucket.hpp"
#include "connectors/aws2_s3/dialect.hpp"
#include "spi/poll_schedule.hpp"

namespace drom::s3 {

ConfigSpec endpoint_spec(const Dialect& dialect);
// The options that say where the bucket is, and how objects are encrypted there.
void add_bucket_options(ConfigSpec& spec, const Dialect& dialect);

// These take a Config with add_bucket_options(), and connect to nothing. Errors: config.
Result<std::shared_ptr<Bucket>> read_bucket(const std::string& name, const Config& config,
                                            const Dialect& dialect, BuildContext& context);
Result<aws::Pairs> read_storage_fields(const Config& config, const Dialect& dialect);
// For `drom doctor`.
DoctorCheck bucket_check(const std::shared_ptr<Bucket>& bucket, std::string prefix, bool lists,
                         BuildContext& context);

// The listing that the options prefix, delimiter, recursive and startAfter describe.
Listing read_listing(const Config& config, const Dialect& dialect);

// Stands before or behind the key of a moved object.
struct Affix {
  std::string text;
  ExpressionPtr computed = {};  // null: `text` is taken as it is

  // What each value begins and ends with.
  std::string_view head() const;
  std::string_view tail() const;
};

struct SourceOptions {
  const Dialect* dialect = nullptr;
  std::string uri;
  std::shared_ptr<Bucket> bucket;
  PollOptions polling;
  Listing listing;
  std::string only_key;  // empty: the source lists
  std::string done_key;
  bool folders = false;
  size_t per_poll = SIZE_MAX;
  milliseconds retry_delay{0};
  milliseconds retry_delay_max{0};

  bool reads_body = true;
  size_t memory_max = 0;
  size_t body_max = 0;

  bool deletes = false;
  std::shared_ptr<Bucket> destination;  // null: objects are not copied
  Affix destination_prefix;
  Affix destination_suffix;
  bool removes_prefix = false;
  aws::Pairs copy_fields;

  bool only_reads() const { return !deletes && !destination; }
  // True for the keys that this source gives its own copies.
  bool is_own_copy(std::string_view key) const;
  std::string destination_of(std::string_view key, const std::string& prefix,
                             const std::string& suffix) const;
};
Result<SourceOptions> read_source_options(const Config& config, const Dialect& dialect,
                                          std::shared_ptr<Bucket> bucket, BuildContext& context);
std::unique_ptr<Consumer> make_source(SourceOptions options, const Shard& shard);

Result<std::unique_ptr<Producer>> make_target(const Config& config, const Dialect& dialect,
                                              std::shared_ptr<Bucket> bucket,
                                              BuildContext& context);

BeanInfo claim_store_bean();

}  // namespace drom::s3
