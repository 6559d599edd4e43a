#include "otel/metric_encoder.hpp"

#include <bit>

#include "base/to_number.hpp"
#include "otel/wire.hpp"

namespace drom::otel {
namespace {

struct SampleLine {
  std::string_view name;
  std::vector<std::pair<std::string_view, std::string>> labels;
  double value = 0;
};

// Also +Inf, -Inf and NaN.
double number_in(std::string_view text) {
  double out = 0;
  to_number(text.substr(text.starts_with('+') ? 1 : 0), out);
  return out;
}

// name{label="value",label="value"} 1.5
SampleLine read_sample(std::string_view line) {
  SampleLine out;
  size_t at = line.find_first_of("{ ");
  out.name = line.substr(0, at);
  while (at < line.size() && (line[at] == '{' || line[at] == ',')) {
    const size_t equals = line.find('=', at);
    std::string& value = out.labels.emplace_back(line.substr(at + 1, equals - at - 1), "").second;
    for (at = equals + 2; at + 1 < line.size() && line[at] != '"'; ++at) {
      const bool escaped = line[at] == '\\';
      if (escaped) ++at;
      value += escaped && line[at] == 'n' ? '\n' : line[at];
    }
    ++at;
  }
  out.value = number_in(line.substr(line.rfind(' ') + 1));
  return out;
}

std::string_view unit_of(std::string_view name) {
  if (name.ends_with("_total")) name.remove_suffix(std::string_view("_total").size());
  if (name.ends_with("_seconds")) return "s";
  return name.ends_with("_bytes") ? "By" : "";
}

uint64_t unix_nanoseconds(WallTime time) {
  return static_cast<uint64_t>(nanoseconds(time.time_since_epoch()).count());
}

}  // namespace

// Field numbers are those of opentelemetry.proto.metrics.v1.
class MetricEncoder::Pass {
 public:
  Pass(MetricEncoder& encoder, WallTime now) : encoder_(encoder), now_(now) {}

  void read(std::string_view line) {
    constexpr std::string_view kHelp = "# HELP ";
    if (line.starts_with(kHelp)) {
      end_family();
      line.remove_prefix(kHelp.size());
      name_ = line.substr(0, line.find(' '));
      help_ = line.substr(name_.size() + 1);
    } else if (line.starts_with('#')) {
      type_ = line.substr(line.rfind(' ') + 1);
    } else if (type_ == "histogram") {
      add_to_histogram(read_sample(line));
    } else {
      add_number(read_sample(line));
    }
  }

  std::string take() {
    end_family();
    return std::move(items_);
  }

 private:
  void write_series(WireWriter& out, int attribute_field, const SampleLine& sample) {
    std::string buffer;
    for (const auto& [name, value] : sample.labels)
      out.attribute(attribute_field, name, valid_text(encoder_.label(value), SIZE_MAX, buffer));
    if (type_ != "gauge") out.fixed64(2, unix_nanoseconds(encoder_.started_));
    out.fixed64(3, unix_nanoseconds(now_));
  }

  void add_number(const SampleLine& sample) {
    WireWriter out(points_);
    const size_t begin = out.open(1);
    write_series(out, 7, sample);
    out.real(4, sample.value);
    out.close(begin);
  }

  // A series has its buckets, each of which includes those before it, then its sum and its count.
  void add_to_histogram(const SampleLine& sample) {
    const std::string_view part = sample.name.substr(name_.size());
    if (part == "_bucket") {
      buckets_.emplace_back(sample.labels.back().second, static_cast<uint64_t>(sample.value));
      return;
    }
    if (part != "_sum") return;
    WireWriter out(points_);
    const size_t begin = out.open(1);
    write_series(out, 9, sample);
    uint64_t below = 0;
    std::vector<uint64_t> counts;
    std::vector<uint64_t> bounds;
    for (const auto& [bound, count] : buckets_) {
      counts.push_back(count - std::exchange(below, count));
      if (bound != "+Inf") bounds.push_back(std::bit_cast<uint64_t>(number_in(bound)));
    }
    out.packed_fixed64(6, counts);
    out.packed_fixed64(7, bounds);
    out.fixed64(4, below);
    out.real(5, sample.value);
    out.close(begin);
    buckets_.clear();
  }

  void end_family() {
    if (points_.empty()) return;
    WireWriter data(points_);
    if (type_ != "gauge") data.integer(2, 2);    // cumulative
    if (type_ == "counter") data.integer(3, 1);  // monotonic
    WireWriter out(items_);
    const size_t begin = out.open(Envelope::kItemField);
    out.bytes(1, name_);
    out.bytes(2, help_);
    out.bytes(3, unit_of(name_));
    out.bytes(type_ == "gauge" ? 5 : type_ == "counter" ? 7 : 9, points_);
    out.close(begin);
    points_.clear();
  }

  MetricEncoder& encoder_;
  WallTime now_;
  std::string_view name_;
  std::string_view help_;
  std::string_view type_;
  std::vector<std::pair<std::string, uint64_t>> buckets_;
  std::string points_;
  std::string items_;
};

std::string MetricEncoder::encode(std::string_view page, WallTime now) {
  Pass pass(*this, now);
  for (size_t end = 0; (end = page.find('\n')) != std::string_view::npos;
       page.remove_prefix(end + 1))
    pass.read(page.substr(0, end));
  return pass.take();
}

// Values that differ only in their secrets get a number, so that their series stay apart.
std::string MetricEncoder::label(const std::string& value) {
  std::string base = masked_(value);
  if (base == value) return base;
  const auto [known, is_new] = shown_.try_emplace(value, base);
  for (int i = 2; is_new && !taken_.insert(known->second).second; ++i)
    known->second = base + "#" + std::to_string(i);
  return known->second;
}

}  // namespace drom::otel
