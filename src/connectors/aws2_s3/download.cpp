#include "connectors/aws2_s3/download.hpp"

#include "base/not_found.hpp"
#include "broker/message.hpp"
#include "model/typed_body.hpp"

namespace drom::s3 {
namespace {

async<Result<http::Response>> get_object(Bucket& bucket, std::string key,
                                         std::optional<ByteRange> range) {
  Result<aws::Request> asked = bucket.request("GET", "GetObject", key);
  if (!asked) co_return std::move(asked.error());
  asked->streams = true;
  if (range)
    asked->headers.emplace_back("Range", "bytes=" + std::to_string(range->first) + "-" +
                                             (range->last ? std::to_string(*range->last) : ""));
  Result<http::Response> response = co_await bucket.call(*asked);
  if (response && range && response->status != 206)
    co_return Error(ErrorKind::transient, asked->doing + ": the server has ignored the range");
  co_return response;
}

}  // namespace

ObjectStream::ObjectStream(std::shared_ptr<Bucket> bucket, ObjectInfo object, ByteRange range,
                           std::shared_ptr<BodyStream> answer, size_t body_max)
    : bucket_(std::move(bucket)),
      object_(std::move(object)),
      range_(range),
      answer_(std::move(answer)),
      body_max_(body_max) {}

std::string ObjectStream::charset() const {
  return type_parameter(field_of(object_.fields, "Content-Type"), "charset");
}

bool ObjectStream::rewind() {
  if (position_ > 0) answer_.reset();
  position_ = 0;
  at_end_ = false;
  return true;
}

async<Result<std::string>> ObjectStream::read_on() {
  if (!answer_) {
    std::optional<ByteRange> rest;
    if (range_.first + position_ > 0 || range_.last)
      rest.emplace(range_.first + position_, range_.last);
    Result<http::Response> response = co_await get_object(*bucket_, object_.key, rest);
    if (!response && !is_not_found(response.error()) && response.error().status != 416)
      co_return std::move(response.error());
    if (!response || object_.etag.empty() || field_of(response->headers, "ETag") != object_.etag)
      co_return Error(ErrorKind::transient, "'" + bucket_->name() + "/" + shown_key(object_.key) +
                                                "' has changed while it was read");
    answer_ = std::move(response->stream);
    at_end_ = !answer_;
    if (at_end_) co_return std::move(response->body);
  }
  // A cancelled read leaves the answer at an unknown place, so it must not be used again.
  std::shared_ptr<BodyStream> answer = std::move(answer_);
  Result<std::string> piece = co_await answer->next();
  if (piece) answer_ = std::move(answer);
  co_return piece;
}

async<Result<std::string>> ObjectStream::next() {
  if (at_end_) co_return std::string();
  Result<std::string> piece = co_await read_on();
  // A server closes a connection that a slow route leaves idle.
  if (!piece && piece.error().retryable()) piece = co_await read_on();
  if (piece) {
    position_ += piece->size();
    at_end_ = at_end_ || piece->empty() || position_ == object_.size;
  }
  if (piece && at_end_ && position_ != object_.size.value_or(position_))
    piece = Error(ErrorKind::transient, "'" + bucket_->name() + "/" + shown_key(object_.key) +
                                            "' ends after " + std::to_string(position_) + " of " +
                                            std::to_string(*object_.size) + " bytes");
  if (!piece) {
    broke_off_ = true;
    at_end_ = false;
    co_return piece;
  }
  if (!at_end_) co_return piece;
  // Only the read that meets the end returns the connection to the pool. The content is complete.
  if (const std::shared_ptr<BodyStream> answer = std::move(answer_)) (void)co_await answer->next();
  was_read_ = true;
  co_return piece;
}

async<Result<Value>> ObjectStream::load() {
  if (object_.size.value_or(0) <= body_max_) {
    const bool was_read = was_read_;
    Result<std::string> bytes = co_await next_block(*this, body_max_ + 1);
    if (!bytes) co_return std::move(bytes.error());
    if (bytes->size() <= body_max_) {
      Value body = Bytes::received(Bytes(std::move(*bytes)));
      read_by_type(body, field_of(object_.fields, "Content-Type"));
      co_return body;
    }
    was_read_ = was_read;
  }
  co_return Error(ErrorKind::data,
                  "'" + bucket_->name() + "/" + shown_key(object_.key) + "' is larger than " +
                      std::to_string(body_max_) + " bytes, and a step needs all of it",
                  "pass it on to a file, a bucket or a streaming split, or raise maxBodySize");
}

void Download::put_into(Message& message) const {
  const std::string type = field_of(object.fields, "Content-Type");
  message.headers.erase("Content-Type");
  if (!type.empty()) message.headers.set("Content-Type", type);
  message.stream = stream;
  message.body = Value();
  if (!stream) broker::receive_body(message, content);
}

async<Result<Download>> download(std::shared_ptr<Bucket> bucket, std::string key,
                                 DownloadRules rules) {
  Result<http::Response> response = co_await get_object(*bucket, key, rules.range);
  if (!response) co_return std::move(response.error());
  Download out;
  out.object = read_info(std::move(key), *response);
  if (!response->stream) {
    out.content = Bytes(std::move(response->body));
    co_return out;
  }
  const ByteRange range = rules.range.value_or(ByteRange());
  const auto open = [&] {
    return std::make_shared<ObjectStream>(bucket, out.object, range, std::move(response->stream),
                                          rules.body_max);
  };
  if (out.object.size.value_or(0) <= rules.memory_max) {
    const std::shared_ptr<ObjectStream> stream = open();
    Result<std::string> bytes = co_await next_block(*stream, rules.memory_max + 1);
    if (!bytes) co_return std::move(bytes.error());
    if (bytes->size() <= rules.memory_max) {
      out.object.size = bytes->size();
      out.content = Bytes(std::move(*bytes));
      co_return out;
    }
  }
  out.stream = open();
  co_return out;
}

}  // namespace drom::s3
