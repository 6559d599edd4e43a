// What `drom doctor` checks of a server that is called by HTTP. It makes no request, because even a
// GET can have an effect.
#pragma once

#include "net/http/client/client.hpp"
#include "spi/checkup.hpp"

namespace drom::http {

// Connects, also through a proxy, and checks the certificates. Then it runs `login`.
// The subject is the server, so its endpoints share the check.
DoctorCheck client_check(BuildContext& context, const ClientOptions& options,
                         std::function<async<>(Findings&)> login = nullptr, Location where = {});

}  // namespace drom::http
