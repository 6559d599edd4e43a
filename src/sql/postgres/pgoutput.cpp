#include "sql/postgres/pgoutput.hpp"

#include "base/byte_order.hpp"
#include "sql/postgres/pg_values.hpp"

namespace drom::sql {
namespace {

constexpr WallTime kPostgresEpoch{std::chrono::seconds(946'684'800)};  // 2000-01-01

// Big-endian numbers and texts from the front of a message. After reading past the end everything
// is zero and failed() true.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}
  bool failed() const { return failed_; }
  std::string_view rest() const { return rest_; }

  uint64_t number(size_t size) { return big_endian(bytes(size)); }
  uint8_t u8() { return static_cast<uint8_t>(number(1)); }
  uint16_t u16() { return static_cast<uint16_t>(number(2)); }
  uint32_t u32() { return static_cast<uint32_t>(number(4)); }
  uint64_t u64() { return number(8); }
  WallTime time() { return kPostgresEpoch + microseconds(static_cast<int64_t>(u64())); }
  std::string_view bytes(size_t size) {
    if (size > rest_.size()) {
      failed_ = true;
      return {};
    }
    const std::string_view out = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return out;
  }
  std::string_view text() {
    const size_t end = rest_.find('\0');
    if (end == std::string_view::npos) {
      failed_ = true;
      return {};
    }
    const std::string_view out = rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    return out;
  }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

std::shared_ptr<const WalRelation> read_relation(Reader& in) {
  auto out = std::make_shared<WalRelation>();
  out->id = in.u32();
  out->schema = in.text();
  out->name = in.text();
  const uint8_t identity = in.u8();
  out->identity_is_full = identity == 'f';
  out->identity_is_primary_key = identity == 'd';
  const uint16_t columns = in.u16();
  for (uint16_t i = 0; i < columns && !in.failed(); ++i) {
    if ((in.u8() & 1) != 0) out->identity.push_back(i);
    out->columns.emplace_back(in.text());
    out->types.push_back(in.u32());
    out->modifiers.push_back(static_cast<int32_t>(in.u32()));
  }
  return out;
}

bool read_tuple(Reader& in, WalContent content, WalEvent& event, List& out) {
  const WalRelation& relation = *event.relation;
  const uint16_t columns = in.u16();
  if (columns != relation.columns.size()) return false;
  out.reserve(columns);
  for (uint16_t i = 0; i < columns; ++i) {
    const uint8_t kind = in.u8();
    if (kind == 't') {
      const std::string_view text = in.bytes(in.u32());
      out.push_back(content == WalContent::changes ? Value(text) : decode(text, relation.types[i]));
    } else if (kind == 'n' || kind == 'u') {
      out.emplace_back();
      if (kind == 'u' && &out == &event.values) event.unchanged.push_back(i);
    } else {
      return false;
    }
  }
  return !in.failed();
}

// The old row is marked K if it has only the key, else O.
bool read_rows(Reader& in, WalContent content, WalEvent& event) {
  uint8_t mark = in.u8();
  if (event.kind != WalEvent::Kind::insert && (mark == 'K' || mark == 'O')) {
    if (!read_tuple(in, content, event, event.old)) return false;
    if (event.kind == WalEvent::Kind::remove) return true;
    mark = in.u8();
  }
  return mark == 'N' && event.kind != WalEvent::Kind::remove &&
         read_tuple(in, content, event, event.values);
}

}  // namespace

Result<std::optional<WalEvent>> PgOutput::decode(std::string_view message, bool& reply_wanted) {
  Reader in(message);
  WalEvent event;
  const uint8_t wrapper = in.u8();
  const Lsn start = in.u64();
  if (wrapper == 'k') {
    event.lsn = start;
    event.sent = in.time();
    reply_wanted = reply_wanted || in.u8() != 0;
    if (!in.failed()) return std::optional(std::move(event));
  }
  in.u64();  // the end of the log
  event.sent = in.time();
  event.lsn = start;
  const uint8_t type = wrapper == 'w' ? in.u8() : 0;
  bool good = wrapper == 'w';
  bool wanted = true;
  const auto known = [&] {
    const auto at = relations_.find(in.u32());
    good = at != relations_.end();
    return good ? at->second : nullptr;
  };
  switch (type) {
    case 'B':
      event.kind = WalEvent::Kind::begin;
      event.lsn = in.u64();
      event.committed = in.time();
      event.xid = in.u32();
      break;
    case 'C':
      event.kind = WalEvent::Kind::commit;
      in.u8();   // flags
      in.u64();  // where the commit begins
      event.lsn = in.u64();
      break;
    case 'M':
      event.kind = WalEvent::Kind::message;
      event.transactional = (in.u8() & 1) != 0;
      event.lsn = in.u64();
      event.prefix = in.text();
      event.content = in.bytes(in.u32());
      break;
    case 'R': {
      const std::shared_ptr<const WalRelation> relation = read_relation(in);
      relations_[relation->id] = relation;
      wanted = false;
      break;
    }
    case 'I':
    case 'U':
    case 'D':
      wanted = type == 'I' || content_ == WalContent::changes;
      if (!wanted) break;
      event.kind = type == 'I'   ? WalEvent::Kind::insert
                   : type == 'U' ? WalEvent::Kind::update
                                 : WalEvent::Kind::remove;
      event.relation = known();
      good = good && read_rows(in, content_, event);
      break;
    case 'T': {
      wanted = content_ == WalContent::changes;
      if (!wanted) break;
      event.kind = WalEvent::Kind::truncate;
      const uint32_t count = in.u32();
      in.u8();  // CASCADE, RESTART IDENTITY
      while (good && !in.failed() && event.truncated.size() < count)
        event.truncated.push_back(known());
      break;
    }
    default: wanted = false;
  }
  if (!good || in.failed())
    return Error(ErrorKind::transient, "the replication stream cannot be read");
  if (!wanted) return std::optional<WalEvent>();
  return std::optional(std::move(event));
}

std::string status_update(Lsn received, Lsn flushed, WallTime now) {
  std::string out = "r";
  const auto time = static_cast<uint64_t>((now - kPostgresEpoch).count());
  for (const uint64_t number : {received, flushed, flushed, time})
    append_big_endian(out, number, 8);
  out += '\0';
  return out;
}

}  // namespace drom::sql
