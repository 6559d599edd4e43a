#include "net/http/client/answer_stream.hpp"

#include "net/http/client/client.hpp"

namespace drom::http {

AnswerStream::AnswerStream(Way way) : way_(std::move(way)), size_(way_->connection->rest_size()) {}

AnswerStream::~AnswerStream() = default;

async<Result<std::string>> AnswerStream::next() {
  if (!way_) co_return std::string();
  begun_ = true;
  Result<std::string> piece = co_await way_->connection->rest();
  if (!piece) {
    piece.error().what =
        "the answer of " + way_->host->way.target.place() + " broke off: " + piece.error().what;
    way_.reset();
  } else if (piece->empty()) {
    if (way_->connection->keep_alive())
      way_->client->keep(way_->host, std::move(way_->connection), way_->idle_timeout);
    way_.reset();
  }
  co_return piece;
}

}  // namespace drom::http
