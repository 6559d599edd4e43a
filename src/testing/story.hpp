// What a failed test shows: the way of its messages through the steps, and its log. Both are bounded,
// have no secrets, and take one line for each entry.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "spi/trace/observer.hpp"

namespace drom::text_test {

// Hides the secrets that the engine has read from properties and vaults.
using Mask = std::function<std::string(std::string)>;

// Any thread.
class KeptLog final : public Log {
 public:
  bool enabled(LogLevel) const override { return true; }
  void write(LogLevel level, std::string_view category, std::string_view message) override;

  // Lines of the level INFO are shown only from this time. Those of the start and stop say nothing
  // about a test.
  void show_info(bool shown);
  bool contains(std::string_view text) const;
  // The first warnings and errors, and the first lines of the level INFO.
  std::vector<std::string> shown(const Mask& mask) const;

 private:
  struct Line {
    LogLevel level;
    std::string text;
    bool shown;
  };

  mutable std::mutex mutex_;
  std::vector<Line> lines_;
  bool shows_info_ = false;
};

// Keeps the first and the last spans, and notes each place that had one. Event loop thread.
class Story final : public Observer {
 public:
  bool wants(const StepPlace&) const override { return true; }
  bool traces() const override { return false; }
  void ended(const StepPlace& place, const Exchange& exchange, const Span& span) override;

  // Something that the test does; `message` is the one that it sends.
  void tell(std::string what, const Message* message = nullptr);
  // The engine must still exist.
  std::vector<std::string> shown(const Mask& mask) const;
  const std::vector<bool>& ran() const { return ran_; }  // by StepPlace::index

 private:
  struct Event {
    const StepPlace* place = nullptr;  // null: told by the test
    std::string text = {};             // what was told, or a computed target
    SpanEnd outcome = SpanEnd::ok;
    int attempt = 1;
    std::string error = {};
    bool has_message = false;
    bool streams = false;
    Value body = {};
    Headers headers = {};
  };
  class Writer;

  void keep(Event event, const Message* message);

  std::deque<Event> events_;
  size_t left_out_ = 0;  // after the first ones
  std::vector<bool> ran_;
};

}  // namespace drom::text_test
