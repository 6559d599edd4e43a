#include "model/header_nature.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>

namespace drom {
namespace {

constexpr size_t kNameMax = 64;

struct Known {
  std::string_view name;
  HeaderNature nature;
};

constexpr bool shorter(const Known& a, const Known& b) {
  return a.name.size() != b.name.size() ? a.name.size() < b.name.size() : a.name < b.name;
}

using enum HeaderNature;

// In lower case. Names with a word of kSecretWords need not be here, unless they are harmless.
consteval auto sorted_names() {
  std::array list{
      Known{"cookie", credential},
      Known{"dpop", credential},
      Known{"x-auth", credential},
      Known{"x-github-otp", credential},
      Known{"x-userinfo", credential},
      Known{"x-endpoint-api-userinfo", credential},
      Known{"x-apigateway-api-userinfo", credential},
      Known{"x-ms-client-principal", credential},
      Known{"x-amzn-oidc-data", credential},
      Known{"vmware-api-session-id", credential},
      Known{"connection", hop},
      Known{"content-encoding", hop},
      Known{"content-length", hop},
      Known{"expect", hop},
      Known{"host", hop},
      Known{"http2-settings", hop},
      Known{"keep-alive", hop},
      Known{"proxy-connection", hop},
      Known{"te", hop},
      Known{"trailer", hop},
      Known{"transfer-encoding", hop},
      Known{"upgrade", hop},
      Known{"accept", client},
      Known{"accept-charset", client},
      Known{"accept-encoding", client},
      Known{"accept-language", client},
      Known{"user-agent", client},
      Known{"access-control-request-headers", question},
      Known{"access-control-request-method", question},
      Known{"access-control-request-private-network", question},
      Known{"age", caching},
      Known{"cache-control", question},
      Known{"expires", caching},
      Known{"if-match", question},
      Known{"if-modified-since", question},
      Known{"if-none-match", question},
      Known{"if-range", question},
      Known{"if-unmodified-since", question},
      Known{"origin", question},
      Known{"pragma", question},
      Known{"range", question},
      Known{"referer", question},
      Known{"vary", caching},
      Known{"accept-ranges", document},
      Known{"content-digest", document},
      Known{"content-disposition", document},
      Known{"content-language", document},
      Known{"content-location", document},
      Known{"content-md5", document},
      Known{"content-range", document},
      Known{"digest", document},
      Known{"etag", document},
      Known{"last-modified", document},
      Known{"repr-digest", document},
      Known{"idempotency-key", plain},
      Known{"sync-token", plain},
  };
  std::ranges::sort(list, shorter);
  return list;
}
constexpr auto kKnown = sorted_names();

// Without hyphens, as names are written in many ways: X-API-Key, apikey, Api_Key.
constexpr std::string_view kSecretWords[] = {
    "authorization", "authentication", "cookie",          "password",       "passwd",
    "secret",        "credential",     "assertion",       "apikey",         "accesskey",
    "authkey",       "customerkey",    "encryptionkey",   "masterkey",      "privatekey",
    "saskey",        "functionskey",   "subscriptionkey", "applicationkey", "appkey",
    "consumerkey",   "servicekey",     "signingkey",      "passphrase"};
// Cursors and ids, not credentials.
constexpr std::string_view kHarmlessTokens[] = {"nexttoken", "pagetoken", "continuationtoken",
                                                "idempotencytoken"};

// The plural is a count, as in "x-ratelimit-remaining-tokens".
bool holds_token(std::string_view name) {
  const size_t at = name.find("token");
  if (at == std::string_view::npos || name.substr(at).starts_with("tokens")) return false;
  return std::ranges::none_of(kHarmlessTokens, [&](std::string_view harmless) {
    return name.find(harmless) != std::string_view::npos;
  });
}

bool is_secret(std::string_view name) {
  std::array<char, kNameMax> letters{};
  size_t size = 0;
  for (const char c : name)
    if (c != '-' && c != '_') letters[size++] = c;
  const std::string_view text(letters.data(), size);
  return holds_token(text) || text.find("jwt") != std::string_view::npos ||
         std::ranges::any_of(kSecretWords, [&](std::string_view word) {
           return text.find(word) != std::string_view::npos;
         });
}

HeaderNature classify(std::string_view name) {
  std::array<char, kNameMax> letters{};
  std::ranges::transform(name, letters.begin(), small_letter);
  const std::string_view lower(letters.data(), name.size());
  const auto* const known =
      std::lower_bound(kKnown.begin(), kKnown.end(), Known{lower, plain}, shorter);
  if (known != kKnown.end() && known->name == lower) return known->nature;
  if (lower.starts_with("sec-")) return question;
  return is_secret(lower) ? credential : plain;
}

// A name that was classified recently.
struct Recent {
  std::array<char, kNameMax> name;
  uint8_t size;
  HeaderNature nature;
};

}  // namespace

// The search for secret words is slow, and messages repeat a few names.
HeaderNature nature_of(std::string_view name) {
  if (name.empty()) return plain;
  name = name.substr(0, kNameMax);
  thread_local std::array<Recent, 127> cache{};
  const auto at = [&](size_t i) { return size_t{static_cast<unsigned char>(name[i])}; };
  const size_t hash =
      ((at(0) * 31 + at(name.size() / 2)) * 31 + at(name.size() - 1)) * 31 + name.size();
  Recent& recent = cache[hash % cache.size()];
  if (name != std::string_view(recent.name.data(), recent.size)) {
    recent.size = static_cast<uint8_t>(name.copy(recent.name.data(), kNameMax));
    recent.nature = classify(name);
  }
  return recent.nature;
}

void keep_from_callers(Headers& headers) {
  headers.set_origin_if(HeaderOrigin::server, [](const Headers::Entry& entry) {
    return entry.origin == HeaderOrigin::route && !iequals(entry.first, "Set-Cookie") &&
           nature_of(entry.first) == HeaderNature::credential;
  });
}

}  // namespace drom
