#include "connectors/aws2_s3/bucket.hpp"

#include <algorithm>
#include <cctype>
#include <ranges>

#include "base/error_reason.hpp"
#include "base/not_found.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "connectors/aws2_s3/metadata.hpp"
#include "net/aws/names.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::s3 {
namespace {

constexpr size_t kKeyBytesMax = 1024;
constexpr size_t kBucketBytesMax = 255;
constexpr std::string_view kHostLetters = "abcdefghijklmnopqrstuvwxyz0123456789-";

// A server or proxy that normalises paths would take such a key for the bucket, or for another one.
bool leaves_bucket(std::string_view key) {
  int depth = 0;
  for (const auto part : std::views::split(key, '/')) {
    const std::string_view segment(part.begin(), part.end());
    if (segment == ".." && --depth < 0) return true;
    if (!segment.empty() && segment != "." && segment != "..") ++depth;
  }
  return depth == 0;
}

}  // namespace

std::string field_of(const Headers& fields, std::string_view name) {
  const Value* const value = fields.find(name);
  if (!value) return {};
  return value->is_bytes() ? std::string(value->raw()) : value->to_text();
}

bool ObjectInfo::same_write(const ObjectInfo& other) const {
  const auto same = [&](std::string_view name) {
    return field_of(fields, name) == field_of(other.fields, name);
  };
  return etag == other.etag && metadata == other.metadata && same("Last-Modified") &&
         same("x-amz-version-id");
}

ObjectInfo read_info(std::string key, const http::Response& response) {
  ObjectInfo out;
  out.key = std::move(key);
  out.etag = field_of(response.headers, "ETag");
  out.fields = response.headers;
  out.metadata = read_metadata(response.headers);
  if (uint64_t size = 0; to_number(field_of(response.headers, "Content-Length"), size))
    out.size = size;
  else
    out.size = response.stream ? response.stream->size() : response.body.size();
  return out;
}

Result<Page> read_page(const aws::Xml& answer) {
  // Not every server encodes when it is asked to.
  const bool encoded = answer.text_of("EncodingType") == "url";
  Page out;
  for (const aws::Xml* const entry : answer.all("Contents")) {
    std::optional<std::string> key(entry->text_of("Key"));
    if (encoded) key = http::unescape_bytes(*key, true);
    Listed one{.key = key.value_or(""),
               .etag = std::string(entry->text_of("ETag")),
               .modified = std::string(entry->text_of("LastModified")),
               .storage_class = std::string(entry->text_of("StorageClass"))};
    if (one.key.empty() || !to_number(entry->text_of("Size"), one.size))
      return Error(ErrorKind::transient, "a listing has an entry without a valid key or size");
    out.objects.push_back(std::move(one));
  }
  if (answer.text_of("IsTruncated") != "true") return out;
  out.next_token = answer.text_of("NextContinuationToken");
  if (out.next_token.empty())
    return Error(ErrorKind::denied, "the server cuts a listing short and names no next page",
                 "it must support ListObjectsV2");
  return out;
}

Result<aws::Xml> read_answer(const Result<http::Response>& response, const aws::Request& request,
                             std::string_view root) {
  if (!response) return response.error();
  Result<aws::Xml> answer = aws::parse_xml(response->body);
  if (answer && answer->name.starts_with(root)) return answer;
  return Error(ErrorKind::transient, request.doing + ": the answer is no " + std::string(root),
               "check that the endpoint is that of the S3 API");
}

Result<void> check_key(std::string_view key) {
  if (key.empty() || key.size() > kKeyBytesMax)
    return Error(ErrorKind::data, "the object key has " + std::to_string(key.size()) +
                                      " bytes; expected 1 to " + std::to_string(kKeyBytesMax));
  if (find_invalid_utf8(key) != std::string::npos)
    return Error(ErrorKind::data, "the object key is no UTF-8 text");
  if (leaves_bucket(key))
    return Error(ErrorKind::data,
                 "the object key '" + aws::encode_path(key) + "' names nothing inside the bucket",
                 "remove its '..', or give it a name");
  return {};
}

Result<std::string> bucket_name(const std::string& text) {
  std::string name = text;
  if (aws::is_arn(text)) {
    Result<aws::Arn> arn = aws::parse_arn(text, "s3");
    if (!arn) return std::move(arn.error());
    name = arn->resource;
  }
  // Old buckets and other servers have capitals and underscores.
  const auto inner = [](char c) { return is_letter_or_digit(c, "-._"); };
  if (name.empty() || name.size() > kBucketBytesMax || !is_letter_or_digit(name.front()) ||
      !is_letter_or_digit(name.back()) || !std::ranges::all_of(name, inner))
    return Error(ErrorKind::config, "'" + shown_key(name) + "' is no name of a bucket",
                 "expected letters, digits, dots and hyphens; a folder belongs in prefix or "
                 "keyName, and an access point is named by its alias");
  return name;
}

bool fits_before_host(std::string_view bucket, std::string_view host) {
  // A certificate covers one label, and names below an address or a bare host do not resolve.
  return bucket.find_first_not_of(kHostLetters) == std::string_view::npos && host.contains('.') &&
         !host.contains(':') && host.find_first_not_of("0123456789.") != std::string_view::npos;
}

Result<std::shared_ptr<Bucket>> Bucket::make(BuildContext& context, aws::Settings settings,
                                             Options options) {
  std::string& host = settings.http.target.host;
  options.path_style = options.path_style || !fits_before_host(options.name, host);
  if (!options.path_style) host = options.name + "." + host;
  Result<std::shared_ptr<aws::Client>> client = aws::Client::make(context, std::move(settings));
  if (!client) return std::move(client.error());
  return std::make_shared<Bucket>(std::move(*client), std::move(options));
}

aws::Request Bucket::request(const char* method, const char* action) const {
  aws::Request out;
  out.doing = action + (" of " + name());
  out.method = method;
  out.path = options_.path_style ? "/" + name() : "/";
  out.repeatable = true;
  return out;
}

Result<aws::Request> Bucket::request(const char* method, const char* action,
                                     std::string_view key) const {
  if (Result<void> valid = check_key(key); !valid) return std::move(valid.error());
  aws::Request out = request(method, action);
  out.doing += "/" + shown_key(key);
  out.path.append(options_.path_style ? "/" : "").append(key);
  return out;
}

async<Result<http::Response>> Bucket::call(const aws::Request& request) {
  Result<http::Response> response = co_await client_->call(request);
  if (response) co_return response;
  Error& error = response.error();
  if (error.type == "NoSuchKey" || (error.status == 404 && request.method == "HEAD")) {
    Error missing = not_found(request.doing + ": there is no such object");
    missing.status = error.status;
    co_return missing;
  }
  if (error.type == "NoSuchBucket") error.hint = "create the bucket, or set autoCreateBucket=true";
  co_return response;
}

async<Result<http::Response>> Bucket::call_creating(const aws::Request& request) {
  Result<http::Response> response = co_await call(request);
  if (response || !options_.auto_create || response.error().type != "NoSuchBucket")
    co_return response;
  aws::Request create = this->request("PUT", "CreateBucket");
  create.accepted = {409};  // another sender was faster, or the next request is denied
  if (const std::string& region = client_->settings().region; region != "us-east-1")
    create.body =
        "<CreateBucketConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
        "<LocationConstraint>" +
        region + "</LocationConstraint></CreateBucketConfiguration>";
  response = co_await call(create);
  if (!response && response.error().kind == ErrorKind::rejected) deny_all(response.error());
  if (response) response = co_await call(request);
  co_return response;
}

async<Result<ObjectInfo>> Bucket::head(std::string key) {
  const Result<aws::Request> asked = request("HEAD", "HeadObject", key);
  if (!asked) co_return asked.error();
  const Result<http::Response> response = co_await call(*asked);
  if (!response) co_return response.error();
  co_return read_info(std::move(key), *response);
}

async<Result<Page>> Bucket::list(Listing listing) {
  aws::Request asked = request("GET", "ListObjectsV2");
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) asked.query.emplace_back(name, value);
  };
  add("list-type", "2");
  add("encoding-type", "url");  // XML cannot hold every key
  add("max-keys", std::to_string(listing.page_size));
  add("prefix", listing.prefix);
  add("delimiter", listing.delimiter);
  add("continuation-token", listing.token);
  if (listing.token.empty()) add("start-after", listing.start_after);
  const Result<http::Response> response = co_await call_creating(asked);
  const Result<aws::Xml> answer = read_answer(response, asked, "ListBucketResult");
  if (!answer) co_return answer.error();
  Result<Page> page = read_page(*answer);
  if (page && !listing.token.empty() && page->next_token == listing.token)
    co_return Error(ErrorKind::denied, asked.doing + ": the server repeats a page",
                    "it must support ListObjectsV2");
  co_return page;
}

async<Result<void>> Bucket::remove(std::string key) {
  const Result<aws::Request> asked = request("DELETE", "DeleteObject", key);
  if (!asked) co_return asked.error();
  const Result<http::Response> response = co_await call(*asked);
  if (!response && !is_not_found(response.error())) co_return response.error();
  co_return Result<void>();
}

// Many servers ignore If-Match on a delete, so a HEAD comes first.
async<Result<bool>> Bucket::remove_unchanged(ObjectInfo read) {
  const Result<ObjectInfo> now = co_await head(read.key);
  if (!now) co_return is_not_found(now.error()) ? Result<bool>(true) : now.error();
  if (!now->same_write(read)) co_return false;
  Result<aws::Request> asked = request("DELETE", "DeleteObject", read.key);
  const bool conditional = conditional_deletes_ && !read.etag.empty();
  if (conditional) asked->headers.emplace_back("If-Match", read.etag);
  asked->repeatable = false;  // the next attempt must begin with its own HEAD
  asked->accepted.push_back(412);
  const Result<http::Response> response = co_await call(*asked);
  if (response) co_return response->status != 412;
  if (is_not_found(response.error())) co_return true;
  if (!conditional || response.error().status != 501) co_return response.error();
  conditional_deletes_ = false;
  co_return co_await remove_unchanged(std::move(read));
}

async<Result<Written>> Bucket::copy(std::string from_bucket, std::string from_key,
                                    std::string to_key, aws::Pairs fields) {
  if (const Result<void> valid = check_key(from_key); !valid) co_return valid.error();
  Result<aws::Request> asked = request("PUT", "CopyObject", to_key);
  if (!asked) co_return std::move(asked.error());
  const std::string from = from_bucket + "/" + from_key;
  asked->doing = "CopyObject of " + shown_key(from) + " to " + name() + "/" + shown_key(to_key);
  asked->headers = std::move(fields);
  asked->headers.emplace_back("x-amz-copy-source", aws::encode_path(from));
  asked->fails_with_200 = true;
  asked->wait = kAssemblyWait;
  const Result<http::Response> response = co_await call_creating(*asked);
  const Result<aws::Xml> answer = read_answer(response, *asked, "CopyObject");
  if (!answer) co_return answer.error();
  Written out;
  out.etag = answer->text_of("ETag");
  out.version = field_of(response->headers, "x-amz-version-id");
  co_return out;
}

std::string shown_key(std::string_view key) {
  const bool plain =
      std::ranges::none_of(key, [](char c) { return static_cast<unsigned char>(c) < ' '; });
  return plain ? std::string(key) : aws::encode_path(key);
}

}  // namespace drom::s3
