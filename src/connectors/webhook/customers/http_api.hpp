// Answers the requests of a route from platform-http: those of the application, which names any
// customer, and those of the page, whose link names one. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/service.hpp"

namespace drom::webhooks {

std::unique_ptr<Producer> make_api(Service& service, bool requires_login);
std::unique_ptr<Producer> make_portal(Service& service);

// The document of the API that is served below `base`.
Value openapi_document(const std::string& base);
// The build writes it from console/dist-portal.
std::string_view portal_page();

}  // namespace drom::webhooks
