// The option `login`: beans that check the credentials of a request, and the gate that asks them
// before the request becomes an exchange. Event loop thread.
#pragma once

#include <list>

#include "drom/spi/build_context.hpp"
#include "login/key_source.hpp"
#include "net/http/server/server.hpp"

namespace drom::http {

// Requests cannot set these, as their names begin with Camel.
inline constexpr const char* kClaimsHeader = "CamelLogin";
inline constexpr const char* kLoginNameHeader = "CamelLoginName";

struct LoginVerdict {
  // Of several logins the highest counts.
  enum Kind : uint8_t { missing, refused, unavailable, wait, accepted };
  Kind kind = missing;
  std::string reason = {};  // for the caller: quotes nothing of the request
  Value claims = {};
  login::KeySource* source = nullptr;  // to wait for
};

class Login {
 public:
  struct Traits {
    std::string name;
    std::string header;  // with the credential
    std::string scheme;  // of the challenge
    bool keeps_header = false;
    bool reads_body = false;
  };

  explicit Login(Traits traits) : traits_(std::move(traits)) {}
  virtual ~Login() = default;
  const Traits& traits() const { return traits_; }
  virtual LoginVerdict check(const Request& request, bool may_wait) = 0;

 protected:
  // The value of the header without the scheme, which Authorization must have. Empty: none.
  std::string_view credential(const Request& request) const;

 private:
  Traits traits_;
};

// The beans that the option names; none for `none`. Errors: config.
Result<std::vector<Login*>> logins_of(const Config& config, const Registry& registry);

// Passes on the requests that one of the logins accepts, with claims in place of credentials, and
// answers the others itself.
class LoginGate final : public RequestSink {
 public:
  LoginGate(std::vector<Login*> logins, RequestSink& next, size_t waiting_max, Log& log);
  void accept(std::shared_ptr<Responder> responder, Request& request,
              Router::Parameters& parameters) override;
  // Answers the requests that wait for keys as unavailable.
  void release_waiting();

 private:
  struct Waiting;

  void judge(std::shared_ptr<Responder> responder, Request& request, Router::Parameters& parameters,
             size_t waits);
  void wait_for(login::KeySource& source, const std::shared_ptr<Waiting>& waiting);
  void admit(const Login& login, Value claims, Headers& headers) const;

  std::vector<Login*> logins_;
  RequestSink& next_;
  size_t waiting_max_;
  Log& log_;
  std::list<std::shared_ptr<Waiting>> waiting_;
};

// The option `header` of a bean. Errors: config.
Result<std::string> credential_header(const Config& config);

BeanInfo jwt_bean();
BeanInfo basic_auth_bean();
BeanInfo api_keys_bean();
BeanInfo webhook_signature_bean();

}  // namespace drom::http
