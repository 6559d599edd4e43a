#include "otel/metric_encoder.hpp"

#include <gtest/gtest.h>

#include <bit>

#include "observe/exposition.hpp"
#include "otel/wire.hpp"

namespace drom::otel {
namespace {

std::string encoded(Exposition& page) {
  const auto masked = [](const std::string& text) {
    return text.starts_with("secret") ? "**" : text;
  };
  return MetricEncoder(WallTime(std::chrono::seconds(1)), masked)
      .encode(page.take(), WallTime(std::chrono::seconds(2)));
}

TEST(OtelMetrics, ACounterIsAMonotonicSumWithItsLabelsAsTheyWere) {
  Exposition page;
  page.family("a_seconds_total", "Help.");
  for (const char* const value : {"x=\"1\",y\\n\n} 3", "secret1", "secret2", "secret1"})
    page.sample({{"k", value}, {"empty", ""}}, 1.5);
  const std::string items = encoded(page);
  const std::string_view metric = read_field(items, Envelope::kItemField).bytes;
  EXPECT_EQ(read_field(metric, 1).bytes, "a_seconds_total");
  EXPECT_EQ(read_field(metric, 3).bytes, "s");
  const std::string_view sum = read_field(metric, 7).bytes;
  EXPECT_EQ(read_field(sum, 3).number, 1U);
  std::vector<std::string_view> labels;
  for (const WireField& point : read_fields(sum, 1)) {
    labels.push_back(
        read_field(read_field(read_fields(point.bytes, 7).at(0).bytes, 2).bytes, 1).bytes);
    EXPECT_EQ(read_field(point.bytes, 2).number, 1'000'000'000U);
    EXPECT_EQ(std::bit_cast<double>(read_field(point.bytes, 4).number), 1.5);
  }
  EXPECT_EQ(labels, (std::vector<std::string_view>{"x=\"1\",y\\n\n} 3", "**", "**#2", "**"}));
}

TEST(OtelMetrics, EachBucketOfAHistogramCountsItsOwn) {
  Durations took;
  took.add(milliseconds(1), 2);
  took.add(milliseconds(7), 3);
  took.add(std::chrono::hours(1), 1);
  Exposition page;
  page.histograms("b_seconds", "Help.");
  page.histogram({{"route", "r"}}, took);
  const std::string items = encoded(page);
  const std::string_view point =
      read_field(read_field(read_field(items, Envelope::kItemField).bytes, 9).bytes, 1).bytes;
  const std::string_view packed = read_field(point, 6).bytes;
  std::vector<uint64_t> counts(packed.size() / 8);
  for (size_t i = 0; i < counts.size(); ++i) counts[i] = static_cast<uint8_t>(packed[8 * i]);
  EXPECT_EQ(counts, (std::vector<uint64_t>{2, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}));
  EXPECT_EQ(read_field(point, 7).bytes.size(), 15U * 8);
  EXPECT_EQ(read_fields(point, 9).size(), 1U);
  EXPECT_EQ(read_field(point, 4).number, 6U);
}

}  // namespace
}  // namespace drom::otel
