// Calls one AWS service: signs, sends, retries where that is safe, and turns an error answer into
// an Error (errors.hpp). Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/aws/errors.hpp"
#include "net/aws/options.hpp"
#include "net/aws/xml.hpp"
#include "spi/checkup.hpp"

namespace drom::aws {

class LongPoll;

struct Request {
  std::string doing;  // starts the text of an error: "PutObject of reports/a.csv"
  std::string method = "POST";
  std::string path = "/";  // not encoded
  Pairs query;
  Pairs headers;  // without Host and Content-Length; a line break in one is a `data` error
  Value body;     // null, text or bytes
  // In place of `body`. Its size must be known, and the signature does not cover it.
  std::shared_ptr<BodyStream> source;
  // A second effect does no harm, so it is sent again after a lost answer or a 5xx. Any request is
  // sent again if it was throttled or its keys had expired.
  bool repeatable = false;
  bool streams = false;         // a 2xx body can come as Response::stream, without a limit
  bool fails_with_200 = false;  // a 200 can hold <Error>: S3's copy and end of a multipart upload
  std::vector<int> accepted = {};  // statuses beside 2xx that are no error
  LongPoll* poll = nullptr;        // sends on its connection, without retries
  milliseconds wait{0};            // how long the server can hold the request; adds to the timeout
};

// `target` is "AmazonSQS.SendMessage".
Request json_request(std::string_view target, const Value& input);
// The query protocol: a form with Action and Version.
Request form_request(std::string_view action, std::string_view version, Pairs input);

class Client {
 public:
  // Loads the certificates. Errors: config.
  static Result<std::shared_ptr<Client>> make(BuildContext& context, Settings settings);
  // `settings.http` must be prepared. Without `settings.keys`, requests are not signed.
  Client(const Shard& shard, std::shared_ptr<http::HttpClient> http, Settings settings);

  // The client and `request` must outlive the call. Errors: those of errors.hpp, KeySource and
  // HttpClient::send; cancelled, if the request's long poll was interrupted.
  async<Result<http::Response>> call(const Request& request);
  // These parse the answer. One that is malformed is a transient error.
  async<Result<Value>> call_json(const Request& request);
  async<Result<Xml>> call_xml(const Request& request);

  // A URL that allows the request's method, path and query to anybody. It ends early if the keys
  // expire.
  async<Result<std::string>> presigned_url(const Request& request, std::chrono::seconds lifetime);

  const Settings& settings() const { return settings_; }
  const Shard& shard() const { return shard_; }

 private:
  Result<http::WireRequest> to_wire(const Request& request, const Keys* keys) const;
  async<Result<http::Response>> send(const Request& request, const http::WireRequest& wire);

  Shard shard_;
  std::shared_ptr<http::HttpClient> http_;
  Settings settings_;
};

// For `drom doctor`: connects, checks the certificates and gets the keys. If that works, it runs
// `then`, which asks for the queue, topic or bucket and hands a failure to report().
using Examination = std::function<async<>(Client&, Findings&)>;
DoctorCheck client_check(BuildContext& context, std::shared_ptr<Client> client, Examination then);
// Adds the error of a call under the code that fits: missing, rights, clock or connection.
void report(const Error& error, Findings& out);

}  // namespace drom::aws
