drom_connector(webhook)

# The customers' page. Its bundle is committed, so this build needs no Node.
set(page ${PROJECT_SOURCE_DIR}/console/dist-portal/index.html)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page})
file(READ ${page} text)
set(source ${PROJECT_BINARY_DIR}/generated/portal_page.cpp)
file(WRITE ${source}.new "#include <string_view>
namespace drom::webhooks {
std::string_view portal_page();
std::string_view portal_page() { return R\"page(${text})page\"; }
}
")
file(COPY_FILE ${source}.new ${source} ONLY_IF_DIFFERENT)
target_sources(drom_connector_webhook PRIVATE ${source})
