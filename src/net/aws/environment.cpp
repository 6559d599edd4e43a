#include "net/aws/environment.hpp"

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "rt/files/text_file.hpp"

namespace drom::aws {
namespace {

constexpr std::string_view kVariables[] = {
    "HOME",
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_REGION",
    "AWS_DEFAULT_REGION",
    "AWS_PROFILE",
    "AWS_CONFIG_FILE",
    "AWS_SHARED_CREDENTIALS_FILE",
    "AWS_CA_BUNDLE",
    "AWS_ENDPOINT_URL",
    "AWS_ENDPOINT_URL_STS",
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AWS_USE_FIPS_ENDPOINT",
    "AWS_USE_DUALSTACK_ENDPOINT",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_ROLE_ARN",
    "AWS_ROLE_SESSION_NAME",
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
    "AWS_EC2_METADATA_DISABLED",
    "AWS_EC2_METADATA_SERVICE_ENDPOINT",
};

std::string endpoint_variable(std::string_view service) {
  return "AWS_ENDPOINT_URL_" + ascii_upper(service);
}

std::map<std::string, Table> read_sections(const Table& variables, std::string_view variable,
                                           const std::string& file) {
  std::string path = variables.has(variable) ? variables[variable] : "~/.aws/" + file;
  if (path.starts_with("~/")) {
    if (!variables.has("HOME")) return {};
    path.replace(0, 1, variables["HOME"]);
  }
  return parse_sections(file::read_text(path).value_or(""));
}

// "profile   a" is "profile a".
std::string section_title(std::string_view text) {
  text = trim(text);
  const size_t blank = text.find_first_of(" \t");
  if (blank == kNone) return std::string(text);
  return std::string(text.substr(0, blank)) + " " + std::string(trim(text.substr(blank)));
}

}  // namespace

std::string Table::operator[](std::string_view name) const {
  const auto found = values.find(name);
  return found == values.end() ? std::string() : found->second;
}

Table read_variables(const PropertySource& properties, std::string_view service) {
  Table out;
  const auto read = [&](std::string_view name) {
    if (auto value = properties.environment(name)) out.values[std::string(name)] = *value;
  };
  for (const std::string_view name : kVariables) read(name);
  read(endpoint_variable(service));
  return out;
}

std::map<std::string, Table> parse_sections(std::string_view text) {
  std::map<std::string, Table> out;
  Table* section = nullptr;
  std::string parent;  // the last setting, if it had no value
  size_t parent_indent = 0;
  for (text = without_byte_order_mark(text); !text.empty();) {
    std::string_view line = take_field(text, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    const size_t indent = line.find_first_not_of(" \t");
    line = trim(line);
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    if (line.front() == '[') {
      section = &out[section_title(line.substr(1, line.find(']') - 1))];
      parent.clear();
      continue;
    }
    const size_t equals = line.find('=');
    if (!section || equals == kNone) continue;
    std::string name = ascii_lower(trim(line.substr(0, equals)));
    const std::string_view value = trim(line.substr(equals + 1));
    if (!parent.empty() && indent > parent_indent) {
      name.insert(0, parent + ".");
    } else {
      parent = value.empty() ? name : "";
      parent_indent = indent;
    }
    section->values[name] = value;
  }
  return out;
}

std::string profile_name(const Table& variables, const std::string& name) {
  if (!name.empty()) return name;
  return variables.has("AWS_PROFILE") ? variables["AWS_PROFILE"] : "default";
}

std::optional<Table> read_profile(const Table& variables, const std::string& name) {
  const auto config = read_sections(variables, "AWS_CONFIG_FILE", "config");
  const auto keys = read_sections(variables, "AWS_SHARED_CREDENTIALS_FILE", "credentials");
  std::optional<Table> out;
  // The first value of a name stays.
  const auto add = [&](const std::map<std::string, Table>& file, const std::string& title) {
    const auto found = file.find(title);
    if (found == file.end()) return;
    if (!out) out.emplace();
    out->values.insert(found->second.values.begin(), found->second.values.end());
  };
  add(keys, name);
  add(config, "profile " + name);
  if (name == "default") add(config, name);
  if (out && out->has("services")) add(config, "services " + (*out)["services"]);
  return out;
}

std::string configured_region(const Table& variables, const Table& profile) {
  for (const std::string_view name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (variables.has(name)) return variables[name];
  return profile["region"];
}

std::string configured_endpoint(const Table& variables, const Table& profile,
                                std::string_view service) {
  if (variables.is_true("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") ||
      profile.is_true("ignore_configured_endpoint_urls"))
    return {};
  for (const std::string& url :
       {variables[endpoint_variable(service)], variables["AWS_ENDPOINT_URL"],
        profile[std::string(service) + ".endpoint_url"], profile["endpoint_url"]})
    if (!url.empty()) return url;
  return {};
}

}  // namespace drom::aws
