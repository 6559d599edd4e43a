#include "connectors/aws2_s3/upload.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "rt/task_group.hpp"

namespace drom::s3 {
namespace {

// Cuts the content into parts of one size, which some servers require.
class PartCutter {
 public:
  explicit PartCutter(const Upload& what)
      : what_(what), body_(std::make_shared<const Value>(what.body)), rest_(body_->raw()) {}

  // Valid until the next call; empty at the end.
  async<Result<std::string_view>> next() {
    if (!what_.stream) {
      const std::string_view part =
          rest_.substr(0, what_.body_in_parts ? what_.part_bytes : rest_.size());
      rest_.remove_prefix(part.size());
      co_return part;
    }
    // A request that was cancelled or answered early can still hold the last part.
    if (!buffer_ || buffer_.use_count() > 1) buffer_ = std::make_shared<std::string>();
    buffer_->clear();
    buffer_->reserve(std::min<uint64_t>(what_.part_bytes, what_.stream->size().value_or(SIZE_MAX)));
    while (!ended_) {
      const std::string_view taken = rest_.substr(0, what_.part_bytes - buffer_->size());
      buffer_->append(taken);
      rest_.remove_prefix(taken.size());
      if (!rest_.empty()) break;
      Result<std::string> piece = co_await what_.stream->next();
      if (!piece) co_return std::move(piece.error());
      piece_ = std::move(*piece);
      rest_ = piece_;
      ended_ = piece_.empty();
    }
    co_return std::string_view(*buffer_);
  }
  bool ended() const { return rest_.empty(); }
  Value as_body(std::string_view part) const {
    return what_.stream ? Bytes(buffer_, part) : Bytes(body_, part);
  }

 private:
  const Upload& what_;
  std::shared_ptr<const Value> body_;
  std::shared_ptr<std::string> buffer_;
  std::string piece_;
  std::string_view rest_;  // of the body or of piece_
  bool ended_ = false;
};

Error too_many_parts(const Upload& what) {
  return Error(ErrorKind::data,
               "'" + shown_key(what.key) + "' needs more than " + std::to_string(kPartsMax) +
                   " parts of " + std::to_string(what.part_bytes) + " bytes",
               "raise partSize");
}

// A bucket with Object Lock refuses content without a digest.
void set_content(aws::Request& request, Value content) {
  request.headers.emplace_back("Content-MD5", encode_base64(aws::md5(content.raw())));
  request.body = std::move(content);
}

Written written_by(const http::Response& response, std::string_view etag) {
  return {std::string(etag), field_of(response.headers, "x-amz-version-id")};
}

async<Result<Written>> put_at_once(Bucket& bucket, const Upload& what, Value content) {
  Result<aws::Request> asked = bucket.request("PUT", "PutObject", what.key);
  asked->headers = what.fields;
  if (what.only_if_absent) asked->headers.emplace_back("If-None-Match", "*");
  set_content(*asked, std::move(content));
  if (!what.md5.empty()) asked->headers.back().second = what.md5;
  const Result<http::Response> response = co_await bucket.call_creating(*asked);
  if (!response) co_return response.error();
  co_return written_by(*response, field_of(response->headers, "ETag"));
}

async<Result<Written>> put_parts(Bucket& bucket, const Upload& what, const std::string& id,
                                 PartCutter& cutter, std::string_view part) {
  std::string list = "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">";
  for (size_t number = 1; !part.empty(); ++number) {
    if (number > kPartsMax) co_return too_many_parts(what);
    Result<aws::Request> asked = bucket.request("PUT", "UploadPart", what.key);
    asked->query.emplace_back("partNumber", std::to_string(number));
    asked->query.emplace_back("uploadId", id);
    set_content(*asked, cutter.as_body(part));
    const Result<http::Response> response = co_await bucket.call(*asked);
    if (!response) co_return response.error();
    asked->body = Value();
    list += "<Part><ETag>" + aws::escape_xml(field_of(response->headers, "ETag")) +
            "</ETag><PartNumber>" + std::to_string(number) + "</PartNumber></Part>";
    const Result<std::string_view> next = co_await cutter.next();
    if (!next) co_return next.error();
    part = *next;
  }
  Result<aws::Request> asked = bucket.request("POST", "CompleteMultipartUpload", what.key);
  asked->query.emplace_back("uploadId", id);
  asked->headers.emplace_back("Content-Type", "application/xml");
  if (what.only_if_absent) asked->headers.emplace_back("If-None-Match", "*");
  asked->body = list + "</CompleteMultipartUpload>";
  asked->fails_with_200 = true;
  asked->wait = kAssemblyWait;
  const Result<http::Response> response = co_await bucket.call(*asked);
  const Result<aws::Xml> answer = read_answer(response, *asked, "CompleteMultipartUpload");
  if (!answer) co_return answer.error();
  co_return written_by(*response, answer->text_of("ETag"));
}

async<> abort_upload(std::shared_ptr<Bucket> bucket, std::string key, std::string id) {
  Result<aws::Request> asked = bucket->request("DELETE", "AbortMultipartUpload", key);
  asked->query.emplace_back("uploadId", id);
  asked->accepted.push_back(404);
  const Result<http::Response> response = co_await bucket->call(*asked);
  if (!response)
    bucket->client()->shard().log.warn(
        "s3", "the parts of a failed upload stay until a lifecycle rule removes them: " +
                  response.error().message());
}

}  // namespace

async<Result<Written>> upload(std::shared_ptr<Bucket> bucket, Upload what, TaskGroup& tasks) {
  Result<aws::Request> begin = bucket->request("POST", "CreateMultipartUpload", what.key);
  if (!begin) co_return std::move(begin.error());
  if (what.stream && !what.stream->rewind())
    co_return Error(ErrorKind::data, "the streamed body has been read already",
                    "store it before another step reads it");
  if (what.stream && what.stream->size().value_or(0) > uint64_t{what.part_bytes} * kPartsMax)
    co_return too_many_parts(what);
  PartCutter cutter(what);
  const Result<std::string_view> first = co_await cutter.next();
  if (!first) co_return first.error();
  if (cutter.ended()) {
    Value content = cutter.as_body(*first);
    co_return co_await put_at_once(*bucket, what, std::move(content));
  }
  if (!what.md5.empty())
    co_return Error(ErrorKind::data, "S3 cannot check the MD5 of an upload in parts",
                    "remove the header that ends in ContentMD5; each part has its own");

  begin->query.emplace_back("uploads", "");
  begin->headers = what.fields;
  const Result<http::Response> begun = co_await bucket->call_creating(*begin);
  const Result<aws::Xml> answer = read_answer(begun, *begin, "InitiateMultipartUpload");
  if (!answer) co_return answer.error();
  const std::string id(answer->text_of("UploadId"));
  // Without an id, a part would replace the object and an abort would delete it.
  if (id.empty()) co_return Error(ErrorKind::transient, begin->doing + ": the answer has no id");
  try {
    Result<Written> written = co_await put_parts(*bucket, what, id, cutter, *first);
    if (written) co_return written;
    // The upload has expired, or an answer was lost. The message is not at fault.
    if (written.error().type == "NoSuchUpload") written.error().kind = ErrorKind::transient;
    co_await abort_upload(bucket, what.key, id);
    co_return written;
  } catch (...) {
    tasks.spawn("abort of an upload", abort_upload(bucket, what.key, id));
    throw;
  }
}

}  // namespace drom::s3
