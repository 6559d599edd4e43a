#include "history/block.hpp"

#include <algorithm>

#include "base/value_wire.hpp"

namespace drom::history {
namespace {

constexpr uint64_t kVersion = 1;
// The flags of a moment, above its level (2 bits) and its outcome (3 bits).
constexpr uint64_t kHasTrouble = 32, kHasAliases = 64, kHasMessage = 128;

}  // namespace

int32_t term_of(std::string_view text) {
  uint32_t hash = 2166136261U;  // FNV-1a
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return static_cast<int32_t>(hash);
}

void BlockBuilder::number(uint64_t value) {
  for (; value >= 128; value >>= 7U) block_.bytes += static_cast<char>(value | 128U);
  block_.bytes += static_cast<char>(value);
}

BlockBuilder::Known* BlockBuilder::text(std::string_view value) {
  if (value.empty()) {
    number(0);
    return nullptr;
  }
  Known& known = known_[std::hash<std::string_view>{}(value) % known_.size()];
  if (std::string_view(block_.bytes.data() + known.at, known.size) == value) {
    number(uint64_t{known.number} * 2);
    return &known;
  }
  number(value.size() * 2 + 1);
  known = {static_cast<uint32_t>(size()), static_cast<uint32_t>(value.size()), ++texts_};
  block_.bytes += value;
  return &known;
}

void BlockBuilder::term(std::string_view value) {
  Known* const known = text(value);
  if (known && !std::exchange(known->indexed, true)) block_.terms.push_back(term_of(value));
}

void BlockBuilder::add(const Entry& entry) {
  if (block_.bytes.empty()) {
    number(kVersion);
    text(service_);
  }
  const bool trouble = entry.attempt != 1 || entry.repeats != 0 || !entry.error.empty();
  number(static_cast<uint64_t>(entry.level) | static_cast<uint64_t>(entry.outcome) << 2U |
         (trouble ? kHasTrouble : 0) | (entry.aliases.empty() ? 0 : kHasAliases) |
         (entry.headers.empty() ? 0 : kHasMessage));
  const int64_t later = entry.at - std::exchange(previous_at_, entry.at);
  number(static_cast<uint64_t>(later < 0 ? -2 * later - 1 : 2 * later));
  number(static_cast<uint64_t>(std::max<int64_t>(entry.took, 0)));
  std::array<char, 16> ids{};
  for (size_t i = 0; i < 8; ++i) {
    ids[i] = static_cast<char>(entry.span >> (8 * i));
    ids[i + 8] = static_cast<char>(entry.parent >> (8 * i));
  }
  block_.bytes.append(ids.data(), ids.size());
  for (const std::string_view part : {entry.route, entry.step, entry.what}) text(part);
  for (const std::string_view part : {entry.trace, entry.key, entry.event_id}) term(part);
  if (trouble) {
    number(static_cast<uint64_t>(entry.attempt));
    number(static_cast<uint64_t>(entry.repeats));
    text(entry.error);
  }
  if (!entry.aliases.empty()) number(entry.aliases.size());
  for (const std::string_view alias : entry.aliases) term(alias);
  if (!entry.headers.empty()) {
    text(entry.body);
    text(entry.headers);
  }
  ++block_.moments;
  block_.first_at = std::min(block_.first_at, entry.at);
  block_.last_at = std::max(block_.last_at, entry.at);
}

Block BlockBuilder::take() {
  known_.fill({});
  texts_ = 0;
  previous_at_ = 0;
  return std::exchange(block_, {});
}

BlockReader::BlockReader(std::string_view bytes) : rest_(bytes) {
  if (number() != kVersion) damaged_ = true;
  service_ = text();
}

std::string_view BlockReader::bytes(uint64_t size) {
  if (size > rest_.size()) damaged_ = true;
  const std::string_view out = rest_.substr(0, size);
  rest_.remove_prefix(out.size());
  return out;
}

uint64_t BlockReader::number() {
  uint64_t out = 0;
  for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes(1)[0]);
    out |= uint64_t{byte & 127U} << shift;
    if (byte < 128) return out;
  }
  damaged_ = true;
  return 0;
}

uint64_t BlockReader::word() {
  uint64_t out = 0;
  unsigned shift = 0;
  for (const char byte : bytes(8))
    out |= uint64_t{static_cast<unsigned char>(byte)} << std::exchange(shift, shift + 8);
  return out;
}

std::string_view BlockReader::text() {
  const uint64_t head = number();
  if (head % 2 == 1) return texts_.emplace_back(bytes(head / 2));
  if (head / 2 < texts_.size()) return texts_[head / 2];
  damaged_ = true;
  return {};
}

bool BlockReader::next(Entry& entry) {
  if (damaged_ || rest_.empty()) return false;
  const uint64_t flags = number(), later = number();
  const uint64_t level = flags & 3U, outcome = (flags >> 2U) & 7U;
  entry = {};
  entry.level = static_cast<SpanLevel>(level);
  entry.outcome = static_cast<SpanEnd>(outcome);
  at_ += later % 2 == 1 ? ~(later / 2) : later / 2;
  entry.at = static_cast<int64_t>(at_);
  entry.took = static_cast<int64_t>(number());
  entry.span = word();
  entry.parent = word();
  for (std::string_view* const part :
       {&entry.route, &entry.step, &entry.what, &entry.trace, &entry.key, &entry.event_id})
    *part = text();
  if ((flags & kHasTrouble) != 0) {
    entry.attempt = static_cast<int64_t>(number() & INT32_MAX);
    entry.repeats = static_cast<int64_t>(number() & INT32_MAX);
    entry.error = text();
  }
  for (uint64_t left = (flags & kHasAliases) != 0 ? number() : 0; left > 0 && !damaged_; --left)
    entry.aliases.push_back(text());
  if ((flags & kHasMessage) != 0) {
    entry.body = text();
    entry.headers = text();
  }
  constexpr uint64_t kTimeMax = uint64_t{1} << 60U;
  damaged_ = damaged_ || entry.level > SpanLevel::send || entry.outcome > SpanEnd::cancelled ||
             at_ > kTimeMax || static_cast<uint64_t>(entry.took) > kTimeMax;
  return !damaged_;
}

Moment BlockReader::moment(const Entry& entry) const {
  Moment out;
  out.at = microseconds(entry.at);
  out.took = microseconds(entry.took);
  out.service = service_;
  out.route = entry.route;
  out.step = entry.step;
  out.level = entry.level;
  out.what = entry.what;
  out.outcome = entry.outcome;
  out.attempt = static_cast<int>(entry.attempt);
  out.error = entry.error;
  out.key = entry.key;
  out.event_id = entry.event_id;
  if (TraceId trace{}; entry.trace.size() == trace.size()) {
    std::ranges::copy(entry.trace, trace.begin());
    out.trace_id = to_hex(trace);
  }
  out.span_id = span_text(entry.span);
  out.parent_id = span_text(entry.parent);
  const std::optional<Value> headers =
      entry.headers.empty() ? std::nullopt : read_wire(entry.headers);
  if (headers && headers->is_object())
    out.message = work::StoredMessage{std::string(entry.body), *headers->as_object()};
  return out;
}

}  // namespace drom::history
