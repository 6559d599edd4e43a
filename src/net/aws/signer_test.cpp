#include "net/aws/signer.hpp"

#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "rt/files/text_file.hpp"

namespace drom::aws {
namespace {

std::string text_in(const Value& row, std::string_view name, std::string fallback = {}) {
  const Value* const found = row.as_object()->find(name);
  return found ? found->to_text() : std::move(fallback);
}

Pairs pairs_in(const Value& row, std::string_view name) {
  Pairs out;
  if (const Value* const found = row.as_object()->find(name))
    for (const Value& pair : *found->as_list())
      out.emplace_back(pair.as_list()->front().raw(), pair.as_list()->back().raw());
  return out;
}

// The test `aws` checks that botocore still computes this table.
TEST(AwsSigner, SignsAsBotocoreDoes) {
  const Value table = *parse_json(
      file::read_text(DROM_SOURCE_DIR "/src/net/aws/test/signatures.json").value_or(""));
  ASSERT_FALSE(table.as_list()->empty());
  for (const Value& row : *table.as_list()) {
    const std::string service = text_in(row, "service");
    const std::string method = text_in(row, "method", "GET");
    const std::string path = encode_path(text_in(row, "path", "/"));
    const Value* const expires = row.as_object()->find("expires");
    const std::string hash = expires && service == "s3" ? std::string(kUnsignedPayload)
                                                        : sha256_hex(text_in(row, "body"));
    Signable request{
        method, "example.test:8443", path, pairs_in(row, "query"), pairs_in(row, "headers"), hash};
    const Keys keys{"AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCY[EXAMPLE", text_in(row, "token")};
    const SigningScope scope{service, "eu-west-1", *parse_iso8601("2024-02-29T23:59:59.999Z")};
    if (expires) {
      EXPECT_EQ(presign(request, keys, scope, std::chrono::seconds(*expires->as_int())),
                text_in(row, "signed"));
      continue;
    }
    if (service == "s3") request.headers.emplace_back("X-Amz-Content-SHA256", hash);
    sign(request, keys, scope);
    EXPECT_EQ(request.headers.back().second, text_in(row, "signed")) << to_json(row);
  }
}

}  // namespace
}  // namespace drom::aws
