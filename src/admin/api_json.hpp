// Stored work and moments as the JSON of the admin API: valid UTF-8, with secrets masked. Home
// thread only.
#pragma once

#include <functional>
#include <initializer_list>

#include "history/moment.hpp"
#include "spi/stored_work.hpp"

namespace drom::admin {

Value json(std::initializer_list<std::pair<std::string_view, Value>> fields);
Value json_time(std::optional<WallTime> time);
inline Value json_count(size_t count) { return static_cast<int64_t>(count); }

// Replaces the secrets that the engine has read.
using Mask = std::function<std::string(std::string)>;

class Presenter {
 public:
  explicit Presenter(Mask known) : known_(std::move(known)) {}

  // For errors and labels.
  std::string text(std::string_view text) const;
  List texts(const std::vector<std::string>& texts) const;
  // For what a store says in its own words. Its messages must be masked already.
  Value stored(Value value) const;
  // The error without what differs from message to message.
  std::string cause(const work::Item& item) const;

  Value item(const std::string& store, const work::Item& item) const;
  Value detail(const std::string& store, const work::Detail& detail, bool with_messages) const;
  Value moment(const history::Moment& moment) const;

  // What to store for an operator's `edited` form of `stored`, whose headers stay without `headers`.
  Result<work::StoredMessage> replacement(std::string body, const Object* headers,
                                          const work::StoredMessage& stored) const;

 private:
  Value message(const work::StoredMessage& stored, size_t bytes_max) const;
  List messages(const std::vector<work::StoredMessage>& stored) const;
  bool has_known_secret(const work::StoredMessage& message) const;

  Mask known_;
};

}  // namespace drom::admin
