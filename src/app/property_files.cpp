#include "app/property_files.hpp"

#include <algorithm>

#include "admin/access.hpp"
#include "admin/management.hpp"
#include "config/option_value.hpp"
#include "config/suggest.hpp"
#include "resilience/policies.hpp"
#include "rt/environment.hpp"
#include "rt/files/text_file.hpp"

namespace drom {
namespace {

constexpr const char* kProfile = "camel.main.profile";

// Property names are free, except those of the engine, which must be known ones.
void refuse_typos(const PropertyTable& table, Diagnostics& diagnostics) {
  std::vector<std::string> known = http::server_property_names();
  known.insert(known.end(), {admin::kToken, admin::kReadToken, admin::kAllowedHosts,
                             admin::kPrintLink, Policies::kStandardProperty});
  for (const std::string& name : table.names())
    if ((name.starts_with("drom.http.") || name.starts_with("drom.management.") ||
         name.starts_with("drom.resilience.")) &&
        std::ranges::find(known, name) == known.end())
      diagnostics.error("E0212", Location(), "there is no property " + name,
                        did_you_mean(name, known));
}

// Kubernetes sets variables for each service, so not every CAMEL_ name is a setting.
bool is_setting_variable(const std::string& name) {
  const auto is_in = [&](const std::string& group) {
    return name.starts_with("CAMEL_" + group + "_");
  };
  const bool of_service =
      name.contains("_SERVICE_HOST") || name.contains("_SERVICE_PORT") || name.contains("_TCP");
  return name.starts_with("camel.") ||
         (!of_service &&
          std::ranges::any_of(split_list("MAIN, SPRINGBOOT, SERVER, MANAGEMENT, SSL, "
                                         "REST, COMPONENT, DATAFORMAT"),
                              is_in));
}

std::string file_of(const std::string& folder, const std::string& profile) {
  return (folder == "." ? "" : folder + "/") + "application" + (profile.empty() ? "" : "-") +
         profile + ".properties";
}

// The last one wins, and comes first here.
std::vector<std::string> profiles_of(const PropertySource& properties) {
  std::vector<std::string> out = split_list(resolved_property(properties, kProfile).value_or(""));
  std::ranges::reverse(out);
  return out;
}

void check_profiles(const PropertyTable& table, const std::vector<std::string>& folders,
                    const Location& where, Diagnostics& diagnostics) {
  if (table.property(kProfile))
    resolve_placeholders(*table.property(kProfile), table, where, diagnostics);
  for (const std::string& profile : profiles_of(table)) {
    const auto has_it = [&](const std::string& folder) {
      return file::read_text(file_of(folder, profile)).has_value();
    };
    // Camel has these three without a file.
    if (profile == "dev" || profile == "test" || profile == "prod" ||
        std::ranges::any_of(folders, has_it))
      continue;
    diagnostics.warning("E0217", where, "the profile '" + profile + "' has no effect",
                        "put " + file_of(".", profile) + " beside application.properties");
  }
}

}  // namespace

std::vector<std::string> property_files(const PropertySource& properties,
                                        const std::vector<std::string>& folders) {
  std::vector<std::string> profiles = profiles_of(properties);
  profiles.emplace_back();
  std::vector<std::string> out;
  for (const std::string& profile : profiles)
    for (const std::string& folder : folders) out.push_back(file_of(folder, profile));
  return out;
}

std::shared_ptr<PropertyTable> read_properties(
    const std::vector<std::pair<std::string, std::string>>& defines,
    const std::vector<std::string>& folders, Diagnostics& diagnostics) {
  auto table = std::make_shared<PropertyTable>(environment_variable);
  // As in Camel, the environment chooses the profile before a file does.
  if (const auto profile = table->environment(kProfile)) table->define(kProfile, *profile);
  for (const auto& [name, value] : defines) table->define(name, value);
  for (std::string& name : environment_names())
    if (is_setting_variable(name)) table->list_variable(std::move(name));
  PropertyTable base = *table;
  Diagnostics repeated;
  for (const std::string& folder : folders)
    if (const auto text = file::read_text(file_of(folder, "")))
      base.read(*text, file_of(folder, ""), repeated);
  check_profiles(base, folders, base.where(kProfile), diagnostics);
  // The file of a profile cannot choose another one.
  if (const auto profile = base.property(kProfile)) table->define(kProfile, *profile);
  for (const std::string& file : property_files(base, folders))
    if (const auto text = file::read_text(file)) table->read(*text, file, diagnostics);
  refuse_typos(*table, diagnostics);
  return table;
}

}  // namespace drom
