// Any text as an answer of AWS, a profile or a name: nothing crashes, escaped text comes back
// exactly if XML can hold it, and an error is one line of valid UTF-8.
#include "base/utf8.hpp"
#include "net/aws/errors.hpp"
#include "net/aws/names.hpp"
#include "net/aws/recipe.hpp"
#include "net/aws/xml.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const Result<aws::Xml> again = aws::parse_xml("<a>" + aws::escape_xml(text) + "</a>");
  const bool fits_xml = find_invalid_utf8(text) == std::string::npos && !text.contains('\0') &&
                        !text.contains("\uFFFE") && !text.contains("\uFFFF");
  DROM_ASSERT(again.ok() == fits_xml);
  DROM_ASSERT(!again || again->text == text || text.contains("\xEF\xB7"));  // the stand-ins
  http::Response response;
  response.status = 400;
  response.body = text;
  const std::string what = aws::to_error(aws::read_fault(response), "Call").what;
  DROM_ASSERT(!what.contains('\n') && find_invalid_utf8(what) == std::string::npos);
  aws::parse_sections(text);
  aws::region_in_host(text);
  static_cast<void>(aws::parse_arn(text, "sqs"));
  static_cast<void>(aws::parse_keys(text, "fuzz"));
  return 0;
}
