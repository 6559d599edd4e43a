// Any text survives as a field of a record and as an element of an array, and no text of any type crashes a writer.
#include <cstdint>

#include "connectors/debezium_postgres/values.hpp"
#include "drom/base/assert.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::capture;  // NOLINT(google-build-using-namespace)
  const std::string text(reinterpret_cast<const char*>(data), std::min<size_t>(size, 200));
  std::string field = "\"", element = "\"";
  for (const char c : text) {
    const size_t special = c == '"' || c == '\\' ? 1 : 0;
    field.append(special + 1, c);
    element.append(special, '\\') += c;
  }
  const drom::List expected{text, {}};
  DROM_ASSERT(record_fields("(" + field + "\",)", 2) == expected);
  DROM_ASSERT(array_elements("{" + element + "\",NULL}") == drom::Value(expected));
  DROM_ASSERT(record_fields(text, 3).size() == 3);
  const Encoding encoding{.decimals = static_cast<Encoding::Decimals>(size % 3),
                          .intervals_as_text = size % 2 == 0};
  for (const uint32_t oid : {kHstore, kBytea, kPoint, kFloat8, kMoney, kDate, kTime, kTimestamp,
                             kTimestamptz, kInterval, kTimetz, kVarbit, kNumeric}) {
    std::string json;
    append_connect_json(json, text, {oid, size % 5 == 0 ? 3 : -1, text.starts_with('{')}, encoding);
    DROM_ASSERT(!json.empty());
  }
  return 0;
}
