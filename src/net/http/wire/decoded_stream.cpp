#include "net/http/wire/decoded_stream.hpp"

namespace drom::http {

async<Result<std::string>> DecodedStream::next() {
  std::string plain;
  while (plain.empty() && !ended_) {
    Result<std::string> piece = co_await packed_->next();
    if (!piece) co_return piece;
    ended_ = piece->empty();
    const Decoded outcome = ended_ ? decoder_.finish() : decoder_.feed(*piece, plain);
    if (outcome != Decoded::ok) {
      ended_ = true;
      co_return Error(ErrorKind::data, "the body " + std::string(to_string(outcome)));
    }
  }
  co_return plain;
}

}  // namespace drom::http
