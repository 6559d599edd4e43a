// Who may use the admin API. Loopback alone is not enough: other users of the machine and pages in a
// browser reach it too. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom::admin {

inline constexpr const char* kToken = "drom.management.token";
inline constexpr const char* kReadToken = "drom.management.readToken";
inline constexpr const char* kAllowedHosts = "drom.management.allowedHosts";
inline constexpr const char* kPrintLink = "drom.management.printLink";

class Access {
 public:
  // `host` is the one that the server listens on.
  Access(BuildContext& context, const std::string& host);

  // Refuses a Host that a foreign name server can point here, and the pages of other sites.
  Result<void> check_origin(const http::Request& request) const;
  // True for the token that may write.
  Result<bool> check_token(const http::Request& request) const;

  const std::string& token() const { return token_; }
  bool token_is_given() const { return given_; }  // else it was made at the start

 private:
  bool is_listed(std::string_view host) const;

  std::string token_, read_token_;
  bool given_;
  std::vector<std::string> own_names_, allowed_;
};

}  // namespace drom::admin
