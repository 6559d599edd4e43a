// What `drom doctor` checks of an HTTP server: its port and its certificate.
#pragma once

#include "net/http/server/server.hpp"
#include "spi/checkup.hpp"

namespace drom::http {

DoctorCheck server_check(const ServerSettings& settings, Log& log);

}  // namespace drom::http
