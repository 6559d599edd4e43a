// The requests of the S3 protocol for one bucket. Shared by an endpoint and by the streams that it
// has opened; event loop thread only. Each call waits, and has the errors of aws::Client. A missing
// object is not_found(), and a key that S3 does not allow is a data error.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/aws/client.hpp"

namespace drom::s3 {

// User metadata. Names are in lower case, and values are not encoded.
using Metadata = std::map<std::string, std::string>;

struct ObjectInfo {
  std::string key;
  std::string etag;  // with its quotes
  std::optional<uint64_t> size;
  Headers fields;  // of the answer
  Metadata metadata;

  // The ETag alone misses a write of equal content, which can be another event.
  bool same_write(const ObjectInfo& other) const;
};
ObjectInfo read_info(std::string key, const http::Response& response);

struct Listed {
  std::string key;
  std::string etag = {};
  uint64_t size = 0;
  std::string modified = {};  // ISO 8601
  std::string storage_class = {};
};

inline constexpr size_t kPageMax = 1000;
// How much longer than other requests a copy or the end of an upload can take.
inline constexpr milliseconds kAssemblyWait = std::chrono::minutes(5);

struct Listing {
  std::string prefix;
  std::string delimiter = {};
  std::string start_after = {};
  std::string token = {};  // of the next page; empty: the first
  size_t page_size = kPageMax;
};

struct Page {
  std::vector<Listed> objects;
  std::string next_token;  // empty: this is the last page
};
Result<Page> read_page(const aws::Xml& answer);

struct Written {
  std::string etag;
  std::string version;
};

// Errors: data.
Result<void> check_key(std::string_view key);
// For a log line: a key can hold line breaks.
std::string shown_key(std::string_view key);
// Takes a name or the ARN of a bucket. Errors: config.
Result<std::string> bucket_name(const std::string& text);
// True if the bucket can be a part of the host name.
bool fits_before_host(std::string_view bucket, std::string_view host);

class Bucket {
 public:
  struct Options {
    std::string name;
    bool path_style = false;
    bool auto_create = false;
  };
  // Connects to nothing. Errors: config.
  static Result<std::shared_ptr<Bucket>> make(BuildContext& context, aws::Settings settings,
                                              Options options);
  Bucket(std::shared_ptr<aws::Client> client, Options options)
      : client_(std::move(client)), options_(std::move(options)) {}

  const std::string& name() const { return options_.name; }
  bool auto_creates() const { return options_.auto_create; }
  const std::shared_ptr<aws::Client>& client() const { return client_; }

  // A repeatable request for an object, or for the bucket itself.
  Result<aws::Request> request(const char* method, const char* action, std::string_view key) const;
  aws::Request request(const char* method, const char* action) const;
  // `request` must outlive the call.
  async<Result<http::Response>> call(const aws::Request& request);
  // The same, but it creates a missing bucket if the options ask for that.
  async<Result<http::Response>> call_creating(const aws::Request& request);

  async<Result<ObjectInfo>> head(std::string key);
  async<Result<Page>> list(Listing listing);
  // A missing object is no error.
  async<Result<void>> remove(std::string key);
  // False if the object has been written since `read`; it then stays.
  async<Result<bool>> remove_unchanged(ObjectInfo read);
  // Copies into this bucket, from one of the same server.
  async<Result<Written>> copy(std::string from_bucket, std::string from_key, std::string to_key,
                              aws::Pairs fields);

 private:
  std::shared_ptr<aws::Client> client_;
  Options options_;
  bool conditional_deletes_ = true;  // until the server says that it has none
};

// Errors: transient.
Result<aws::Xml> read_answer(const Result<http::Response>& response, const aws::Request& request,
                             std::string_view root);
// A header of an answer as text; "" if it has none.
std::string field_of(const Headers& fields, std::string_view name);

}  // namespace drom::s3
