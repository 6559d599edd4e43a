// The body of a request on its way while the answer is read: a server may answer before it has read
// all of it, to refuse it, or because it works on what has come. Ends by itself, at the latest soon
// after its wire was closed. Shard thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/rt/body_stream.hpp"
#include "net/http/client/socket.hpp"
#include "net/stream/deadline.hpp"

namespace drom::http {

class Upload {
 public:
  struct Cargo {
    std::string head;                    // what is left of it
    std::string_view body;               // stays until abandon() or keep_body()
    std::shared_ptr<BodyStream> source;  // in place of `body`
    bool chunked = false;
  };
  // `patience` stays until abandon(). It is renewed by what a source has brought on its way, and
  // does not run while a source is waited for.
  static std::shared_ptr<Upload> start(boost::asio::io_context& io, std::shared_ptr<Wire> wire,
                                       Cargo cargo, Patience& patience);

  // All of the request has gone.
  bool whole() const { return ended_ && !error_; }
  // Why no more could be written.
  const boost::system::error_code& error() const { return error_; }
  // Why the source had no more; then the wire is closed, for half a request is none.
  const std::optional<Error>& source_error() const { return source_error_; }
  // Goes on without the owner of the body.
  void keep_body();
  // Nobody waits for it any more: when not all has gone, no more will, and the wire is closed.
  void abandon();

 private:
  Upload(std::shared_ptr<Wire> wire, Cargo cargo, Patience& patience)
      : wire_(std::move(wire)), cargo_(std::move(cargo)), patience_(&patience) {}
  static async<> run(std::shared_ptr<Upload> self);
  async<boost::system::error_code> send();
  async<boost::system::error_code> write(std::string_view head, std::string_view piece);
  async<Result<std::string>> next();
  boost::system::error_code fail(Error error);

  std::shared_ptr<Wire> wire_;
  Cargo cargo_;
  std::string kept_;
  Patience* patience_;  // null: abandoned
  bool ended_ = false;
  boost::system::error_code error_;
  std::optional<Error> source_error_;
};

}  // namespace drom::http
