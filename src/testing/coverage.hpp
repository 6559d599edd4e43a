// Which steps of the route files the tests have reached. A step is known by its place in a file, so
// that it counts once for all tests and engines. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <tuple>
#include <vector>

namespace drom {
struct StepPlace;
}

namespace drom::text_test {

class Coverage {
 public:
  // `ran`: by StepPlace::index, whether a span has ended there.
  void add(const std::deque<StepPlace>& places, std::vector<bool> ran);
  void add(const Coverage& other);

  size_t steps() const { return steps_.size(); }
  // "orders.yaml:14  to mock:refund", in the order of the files.
  std::vector<std::string> unreached() const;

 private:
  // The file, line and column, and what tells apart several steps at one place.
  using Key = std::tuple<std::string, uint32_t, uint32_t, std::string>;
  struct Entry {
    std::string text;
    bool reached = false;
  };

  void add(const Key& key, const Entry& entry);

  std::map<Key, Entry> steps_;
};

// By StepPlace::index: a file has this step, and a span ends there when it runs.
std::vector<bool> countable_steps(const std::deque<StepPlace>& places);

// "orders.yaml:14"; empty if the place has none.
std::string line_of(const StepPlace& place);

}  // namespace drom::text_test
