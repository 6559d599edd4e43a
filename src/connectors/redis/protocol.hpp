// RESP2 without I/O: commands, replies, hash slots and error kinds. Any thread.
#pragma once

#include <initializer_list>
#include <memory>

#include "drom/base/value.hpp"

struct redisReader;

namespace drom::redis {

struct Reply {
  enum class Kind : uint8_t { nil, integer, text, error, array };
  Kind kind = Kind::nil;
  int64_t integer = 0;
  std::string text;
  std::vector<Reply> items;

  bool is_nil() const { return kind == Kind::nil; }
  // These return nil for what is absent, so a reply of any shape is safe to read.
  const Reply& operator[](size_t index) const;
  const Reply& field(std::string_view name) const;  // of alternating names and values
  // This reply or one of its items (EXEC), if it is an error; else null.
  const Reply* failure() const;
};

// hiredis' parser, with limits on the size and depth of a reply.
class ReplyReader {
 public:
  explicit ReplyReader(size_t bytes_max);
  ~ReplyReader();
  ReplyReader(const ReplyReader&) = delete;
  ReplyReader& operator=(const ReplyReader&) = delete;

  // Appends the replies that `bytes` completes. After an error the reader is unusable.
  Result<void> feed(std::string_view bytes, std::vector<Reply>& out);

 private:
  struct Builder;
  std::unique_ptr<Builder> builder_;
  redisReader* reader_;
};

// True if the reply was above the reader's limit. Its command has run.
bool is_oversize(const Error& error);

// The words of one command.
class Command {
 public:
  Command(std::initializer_list<std::string_view> words) {
    for (const std::string_view word : words) add(word);
  }
  Command& add(std::string_view word);
  void reserve(size_t bytes) { words_.reserve(bytes); }
  void write(std::string& wire) const;

 private:
  std::string words_;
  size_t count_ = 0;
};

// EVAL with one declared key. Other keys of the script must be in the slot of this one.
inline Command script(std::string_view code, std::string_view key) {
  return {"EVAL", code, "1", key};
}

inline constexpr size_t kSlots = 16384;
// The part of a key that selects its slot: the text in its first braces, else all of it.
std::string_view hash_tag(std::string_view key);
size_t slot_of(std::string_view key);

// The error for an error reply of `server`. Error::type is the reply's code, such as NOGROUP.
Error error_of(std::string_view reply, const std::string& server);

}  // namespace drom::redis
