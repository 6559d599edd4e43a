#include "observe/metrics.hpp"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>

#include "observe/exposition.hpp"

namespace drom {
namespace {

using std::chrono::milliseconds;

bool has_line(const std::string& text, const std::string& line) {
  return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

// The name of a histogram for those of its samples.
std::string without_suffix(const std::string& name) {
  for (const std::string suffix : {"_seconds_bucket", "_seconds_sum", "_seconds_count"})
    if (name.ends_with(suffix)) return name.substr(0, name.rfind('_'));
  return name;
}

class Metrics : public ::testing::Test {
 protected:
  std::string page() { return metrics_text(process, counters, board); }
  void add_source(int owner, const std::string& name, std::optional<milliseconds> age = {}) {
    const auto read = [age](Samples& out, Labels labels, int nth) {
      labels.emplace_back("nth", std::to_string(nth));
      out.add(labels, {{"x_total", "h", 7}, {"x_age_seconds", "h", age}});
    };
    board.add(&owners[owner], {.labels = {{"of", name}}, .read = read});
  }

  ProcessFigures process{"1.2.3", WallTime(std::chrono::milliseconds(1'700'000'000'250)),
                         9'000'000};
  Counters counters;
  SampleBoard board;
  char owners[3] = {};
};

TEST(Exposition, EscapesWhatTheFormatAsksFor) {
  Exposition page;
  page.family("a", "one\\two\nthree \"four\"");
  page.sample({{"path", "C:\\x"}, {"text", "say \"hi\"\nbye"}}, 1);
  EXPECT_EQ(page.take(),
            "# HELP a one\\\\two\\nthree \"four\"\n# TYPE a gauge\n"
            "a{path=\"C:\\\\x\",text=\"say \\\"hi\\\"\\nbye\"} 1\n");
}

TEST(Exposition, WritesNothingButUtf8) {
  Exposition page;
  page.family("a", "h");
  page.sample({{"name", "caf\xe9 \u00e9"}}, 1);
  EXPECT_TRUE(has_line(page.take(), "a{name=\"caf\uFFFD \u00e9\"} 1"));
}

TEST(Exposition, TellsCountersByTheirNames) {
  Exposition page;
  page.family("x_total", "h");
  page.family("x", "h");
  EXPECT_EQ(page.take(), "# HELP x_total h\n# TYPE x_total counter\n# HELP x h\n# TYPE x gauge\n");
}

TEST(Exposition, BucketsOfAHistogramAddUp) {
  Durations took;
  took.add(milliseconds(2), 3);
  took.add(std::chrono::minutes(6), 1);
  Exposition page;
  page.histograms("x_seconds", "h");
  page.histogram({{"of", "a"}}, took);
  const std::string text = page.take();
  EXPECT_TRUE(
      text.starts_with("# HELP x_seconds h\n# TYPE x_seconds histogram\n"
                       "x_seconds_bucket{of=\"a\",le=\"0.001\"} 0\n"
                       "x_seconds_bucket{of=\"a\",le=\"0.005\"} 3\n"))
      << text;
  EXPECT_TRUE(
      text.ends_with("x_seconds_bucket{of=\"a\",le=\"300\"} 3\n"
                     "x_seconds_bucket{of=\"a\",le=\"+Inf\"} 4\n"
                     "x_seconds_sum{of=\"a\"} 360.006\nx_seconds_count{of=\"a\"} 4\n"))
      << text;
}

TEST(Exposition, WritesNumbersThatPrometheusReads) {
  const std::vector<std::pair<double, std::string>> cases = {
      {0, "0"},
      {-3, "-3"},
      {2'000'000, "2000000"},
      {9007199254740992.0, "9007199254740992"},
      {1.5, "1.5"},
      {0.001, "0.001"},
      {1e300, "1e+300"},
      {1.0 / 0.0, "+Inf"},
      {-1.0 / 0.0, "-Inf"}};
  for (const auto& [value, text] : cases) {
    Exposition page;
    page.family("x", "h");
    page.sample({}, value);
    EXPECT_TRUE(has_line(page.take(), "x " + text)) << text;
  }
}

TEST_F(Metrics, EveryFamilyHasItsHelpAndTypeOnceBeforeItsSamples) {
  counters.route("orders");
  counters.route("other");
  counters.sends("kafka:orders");
  counters.sends("kafka:mails");
  counters.duplicates("inbox", "orders");
  counters.duplicates("inbox", "other");
  add_source(0, "a", milliseconds(1));
  add_source(1, "a", milliseconds(2));
  std::istringstream lines(page());
  std::set<std::string> helped, typed, series;
  std::string line, family;
  while (std::getline(lines, line)) {
    std::istringstream words(line);
    std::string hash, keyword, name;
    words >> hash >> keyword >> name;
    if (hash != "#") {
      EXPECT_EQ(without_suffix(hash.substr(0, hash.find('{'))), family) << line;
      EXPECT_TRUE(series.insert(line.substr(0, line.rfind(' '))).second) << line;
      continue;
    }
    if (keyword == "HELP") {
      EXPECT_TRUE(helped.insert(name).second) << line;
      family = name;
    } else {
      ASSERT_EQ(keyword, "TYPE") << line;
      EXPECT_EQ(name, family);
      EXPECT_TRUE(typed.insert(name).second) << line;
    }
  }
  EXPECT_EQ(helped, typed);
  EXPECT_EQ(typed.size(), 18u);
}

TEST_F(Metrics, RoutesTellWhatTheyHaveDone) {
  RouteCounters& route = counters.route("a\"b");
  route = {5, 3, 1, 1, 2, 4};
  EXPECT_TRUE(has_line(page(), "drom_route_received_total{route=\"a\\\"b\"} 5"));
  EXPECT_TRUE(has_line(page(), "drom_route_completed_total{route=\"a\\\"b\"} 3"));
  EXPECT_TRUE(has_line(page(), "drom_route_failed_total{route=\"a\\\"b\"} 1"));
  EXPECT_TRUE(has_line(page(), "drom_route_released_total{route=\"a\\\"b\"} 1"));
  EXPECT_TRUE(has_line(page(), "drom_route_redelivered_total{route=\"a\\\"b\"} 2"));
  EXPECT_TRUE(has_line(page(), "drom_route_deadletter_failed_total{route=\"a\\\"b\"} 4"));
}

TEST_F(Metrics, RoutesAndSendsTellHowLongTheyTake) {
  counters.route("orders").took.add(milliseconds(40), 2);
  counters.sends("http://user:secret@host/x").add(milliseconds(30), 1);
  const std::string text = page();
  EXPECT_TRUE(
      has_line(text, "drom_route_duration_seconds_bucket{route=\"orders\",le=\"0.025\"} 0"));
  EXPECT_TRUE(has_line(text, "drom_route_duration_seconds_bucket{route=\"orders\",le=\"0.05\"} 2"));
  EXPECT_TRUE(has_line(text, "drom_route_duration_seconds_sum{route=\"orders\"} 0.08"));
  EXPECT_TRUE(
      has_line(text, "drom_send_duration_seconds_count{endpoint=\"http://user:******@host/x\"} 1"));
}

TEST_F(Metrics, DuplicatesAreCountedByRepositoryAndRoute) {
  EXPECT_EQ(page().find("duplicates"), std::string::npos);
  counters.duplicates("inbox", "orders") += 3;
  EXPECT_TRUE(
      has_line(page(), "drom_duplicates_skipped_total{repository=\"inbox\",route=\"orders\"} 3"));
}

TEST_F(Metrics, AnUnknownValueHasNoSample) {
  add_source(0, "a");
  EXPECT_EQ(page().find("x_age"), std::string::npos);
  add_source(1, "b", milliseconds(1500));
  EXPECT_TRUE(page().ends_with("gauge\nx_age_seconds{of=\"b\",nth=\"1\"} 1.5\n")) << page();
}

TEST_F(Metrics, SourcesWithEqualLabelsAreNumberedInTheOrderOfAdding) {
  add_source(2, "a");
  add_source(1, "b");
  add_source(0, "a", milliseconds(1000));
  EXPECT_TRUE(has_line(page(), "x_age_seconds{of=\"a\",nth=\"2\"} 1"));
}

TEST_F(Metrics, AnOwnerHasOneSourceUntilItIsRemoved) {
  add_source(0, "a");
  add_source(0, "b");
  EXPECT_TRUE(page().ends_with("counter\nx_total{of=\"b\",nth=\"1\"} 7\n")) << page();
  board.remove(&owners[0]);
  EXPECT_EQ(page().find("x_total"), std::string::npos);
}

TEST_F(Metrics, TheProcessTellsOfItself) {
  const std::string text = page();
  EXPECT_TRUE(has_line(text, "drom_build_info{version=\"1.2.3\"} 1"));
  EXPECT_TRUE(has_line(text, "process_start_time_seconds 1700000000.25"));
  EXPECT_TRUE(has_line(text, "process_resident_memory_bytes 9000000"));
  EXPECT_TRUE(has_line(text, "drom_ready 1"));
}

}  // namespace
}  // namespace drom
