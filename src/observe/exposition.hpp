// Writes the Prometheus text format, version 0.0.4. Any thread, one owner.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "observe/durations.hpp"

namespace drom {

using Labels = std::vector<std::pair<std::string_view, std::string>>;

class Exposition {
 public:
  static constexpr std::string_view kContentType = "text/plain; version=0.0.4; charset=utf-8";

  // Starts a family; its samples follow. A name that ends in _total is a counter, any other a
  // gauge.
  void family(std::string_view name, std::string_view help);
  void sample(const Labels& labels, double value);

  // The same for histograms.
  void histograms(std::string_view name, std::string_view help);
  void histogram(const Labels& labels, const Durations& durations);

  std::string take() { return std::move(out_); }

 private:
  void begin(std::string_view name, std::string_view help, std::string_view type);
  void line(std::string_view suffix, const Labels& labels, double value);

  std::string out_;
  std::string name_;
};

}  // namespace drom
