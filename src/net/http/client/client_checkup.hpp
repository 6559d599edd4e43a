// What `drom doctor` checks of a server that is called by HTTP. It makes no request, because even a
// GET can have an effect.
#pragma once

#include "net/http/client/oauth.hpp"
#include "spi/checkup.hpp"

namespace drom::http {

// Connects, also through a proxy, and checks the certificates. With `oauth`, it fetches a token.
// The subject is the server, so its endpoints share the check.
DoctorCheck client_check(BuildContext& context, const ClientOptions& options,
                         std::shared_ptr<const OAuthOptions> oauth = nullptr, Location where = {});

}  // namespace drom::http
