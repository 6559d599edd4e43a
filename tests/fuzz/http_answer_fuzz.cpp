// Any answer of a server is read alike whole and byte by byte, has headers that can be sent on, and
// can be shown as text.
#include "base/utf8.hpp"
#include "drom/base/assert.hpp"
#include "net/http/client/answer_text.hpp"

namespace {

using namespace drom::http;

constexpr size_t kBodyBytesMax = 200;
constexpr size_t kShownBytesMax = 40;

ResponseReader read_answer(std::string_view input, size_t piece) {
  ResponseReader reader(1024, kBodyBytesMax, false);
  while (const size_t used = reader.consume(input.substr(0, piece))) {
    input.remove_prefix(used);
    if (reader.state() == ReadState::complete && reader.response().status < 200) reader.restart();
  }
  reader.end();
  return reader;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  ResponseReader whole = read_answer(input, size);
  ResponseReader slow = read_answer(input, 1);
  Response& response = whole.response();
  DROM_ASSERT(whole.state() == slow.state() && response.status == slow.response().status);
  DROM_ASSERT(response.keep_alive == slow.response().keep_alive);
  DROM_ASSERT(whole.state() == ReadState::complete || !response.keep_alive);
  response.body = whole.take_body();
  DROM_ASSERT(response.body == slow.take_body() && response.body.size() <= kBodyBytesMax);
  std::string lines;
  for (const auto& [name, value] : response.headers) DROM_ASSERT(append_header(lines, name, value));
  const std::string text = answer_text(response, kShownBytesMax);
  DROM_ASSERT(text.size() <= kShownBytesMax && drom::is_plain_text(text));
  return 0;
}
