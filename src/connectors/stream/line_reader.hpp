// Cuts standard input or a file into lines, in bounded memory. It does not wait for input, but a
// disk can block it: use a Lane.
#pragma once

#include <deque>
#include <string>

#include "rt/files/posix.hpp"

namespace drom::stream {

struct ReadRules {
  std::string path;     // empty: standard input
  bool follow = false;  // the end of the file is not the end of the input
  bool lines = true;    // false: all input is one line
  size_t line_bytes_max = 0;
};

// Without their line ends. One that is too long is an error.
using Lines = std::deque<Result<std::string>>;

class LineReader {
 public:
  enum class Input : uint8_t { more, idle, ended };
  struct Read {
    Lines lines;
    Input input = Input::idle;
  };

  explicit LineReader(ReadRules rules) : rules_(std::move(rules)) {}
  // Reads one block.
  Result<Read> read();

 private:
  void cut(std::string_view block, Lines& out);
  void end_line(Lines& out);
  bool replaced() const;

  ReadRules rules_;
  file::Fd fd_;
  std::string line_;
  bool too_long_ = false;
};

}  // namespace drom::stream
