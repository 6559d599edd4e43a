#include "net/aws/recipe.hpp"

#include <array>

#include "credentials/login.hpp"
#include "drom/base/json.hpp"
#include "drom/model/headers.hpp"
#include "rt/command_output.hpp"
#include "rt/files/text_file.hpp"

namespace drom::aws {
namespace {

using Start = Recipe::Start;

constexpr milliseconds kProfileKeep(1000);  // until the files are read again
constexpr milliseconds kProcessTimeout(25'000);
constexpr size_t kProcessBytesMax = size_t{64} * 1024;
constexpr size_t kRolesMax = 8;

Error unusable(std::string what, std::string hint = {}) {
  return Error(ErrorKind::denied, std::move(what), std::move(hint));
}

Result<std::string> read_token(const std::string& path) {
  std::string token = file::read_text(path).value_or("");
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  if (!token.empty()) return token;
  return unusable("the token file " + path + " is empty or cannot be read");
}

// `names` are those of the key, the secret and the session token.
Result<Recipe> written_keys(const Table& table, const std::array<std::string, 3>& names) {
  for (const std::string& name : {names[0], names[1]})
    if (!table.has(name)) return unusable(name + " is not set");
  return Recipe{.keys = {table[names[0]], table[names[1]], table[names[2]]}};
}

Result<Recipe> variable_keys(const Table& variables) {
  return written_keys(variables,
                      {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"});
}

Result<Recipe> web_identity(const std::string& file, Role role) {
  Result<std::string> token = read_token(file);
  if (!token) return token.error();
  return Recipe{.start = Start::web_identity, .token = *token, .roles = {std::move(role)}};
}

bool has_container(const Table& variables) {
  return variables.has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") ||
         variables.has("AWS_CONTAINER_CREDENTIALS_FULL_URI");
}

Result<Recipe> container(const Table& variables) {
  const std::string relative = variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"];
  if (!relative.empty() && !relative.starts_with('/'))
    return unusable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI does not start with a slash");
  const Result<http::Url> url =
      http::parse_url(relative.empty() ? variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"]
                                       : "http://169.254.170.2" + relative);
  if (!url) return unusable("AWS_CONTAINER_CREDENTIALS_FULL_URI: " + url.error().what);
  const std::string& host = url->target.host;
  if (!url->target.tls && !credentials::is_this_machine(host) && host != "169.254.170.2" &&
      host != "169.254.170.23" && host != "fd00:ec2::23")
    return unusable("AWS_CONTAINER_CREDENTIALS_FULL_URI names the host " + host + " without TLS",
                    "use https, a loopback address, or the address of the ECS or EKS agent");
  const std::string file = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"];
  Result<std::string> token = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"];
  if (!file.empty()) token = read_token(file);
  if (!token) return token.error();
  if (has_header_injection(*token))
    return unusable("the authorization token of the container has a line break");
  return Recipe{.start = Start::container, .url = *url, .token = *token};
}

Result<Recipe> instance(const Table& variables, const Table& profile) {
  if (variables.is_true("AWS_EC2_METADATA_DISABLED"))
    return unusable("none are found, and AWS_EC2_METADATA_DISABLED is true", kNoKeysHint);
  std::string address = variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"];
  if (address.empty()) address = profile["ec2_metadata_service_endpoint"];
  const Result<http::Url> url =
      http::parse_url(address.empty() ? "http://169.254.169.254" : address);
  if (!url) return unusable("AWS_EC2_METADATA_SERVICE_ENDPOINT: " + url.error().what);
  return Recipe{.start = Start::instance, .url = *url};
}

// Splits at blanks outside quotes. No shell runs.
std::vector<std::string> words_of(std::string_view command) {
  std::vector<std::string> out;
  bool in_word = false;
  char quote = 0;
  for (const char c : command) {
    if (quote == 0 && (c == ' ' || c == '\t')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) out.emplace_back();
    if (quote == 0 && (c == '"' || c == '\''))
      quote = c;
    else if (c == quote)
      quote = 0;
    else
      out.back() += c;
  }
  return out;
}

Result<Recipe> process_keys(const std::string& command) {
  const Result<std::string> output =
      command_output(words_of(command), kProcessTimeout, kProcessBytesMax);
  if (!output) return unusable(output.error().what, output.error().hint);
  Result<credentials::Credential> keys = parse_keys(*output, "credential_process");
  if (!keys) return keys.error();
  return Recipe{.keys = std::move(*keys)};
}

bool needs_browser(const Table& profile) {
  return profile.has("sso_session") || profile.has("sso_start_url") || profile.has("login_session");
}

bool names_keys(const Table& profile) {
  return profile.has("role_arn") || profile.has("aws_access_key_id") ||
         profile.has("credential_process") || needs_browser(profile);
}

// Without the profile's role.
Result<Recipe> own_keys(const Table& profile, const std::string& name) {
  if (needs_browser(profile))
    return unusable("it signs in through a browser (SSO), which is not supported",
                    "use another profile with `credential_process = aws configure "
                    "export-credentials --format process --profile " +
                        name + "`");
  if (profile.has("credential_process") && !profile.has("aws_access_key_id"))
    return process_keys(profile["credential_process"]);
  Result<Recipe> out =
      written_keys(profile, {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"});
  if (out) out->keys.keep = kProfileKeep;
  return out;
}

Result<Recipe> named_source(const Table& variables, const Table& profile) {
  const std::string source = profile["credential_source"];
  if (source == "Environment") return variable_keys(variables);
  if (source == "EcsContainer") return container(variables);
  if (source == "Ec2InstanceMetadata") return instance(variables, profile);
  return unusable("role_arn has nothing to start from",
                  "add source_profile, web_identity_token_file, or credential_source with "
                  "Environment, EcsContainer or Ec2InstanceMetadata");
}

// Follows source_profile, and leaves the last profile that it has read in `name`.
Result<Recipe> follow_profiles(const Table& variables, std::string& name,
                               std::vector<Role>& roles) {
  while (roles.size() < kRolesMax) {
    const std::optional<Table> found = read_profile(variables, name);
    if (!found)
      return unusable("it does not exist",
                      "check ~/.aws/credentials and ~/.aws/config, or the files that "
                      "AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE name");
    const Table& profile = *found;
    // The keys of a source profile win over its role, so a profile can be its own source.
    if (!profile.has("role_arn") || (!roles.empty() && profile.has("aws_access_key_id")))
      return own_keys(profile, name);
    if (profile.has("mfa_serial"))
      return unusable("mfa_serial needs a person to type a code", "use a role without MFA");
    const Role role{profile["role_arn"], profile["role_session_name"], profile["external_id"],
                    profile["duration_seconds"]};
    if (profile.has("web_identity_token_file"))
      return web_identity(profile["web_identity_token_file"], role);
    roles.push_back(role);
    if (!profile.has("source_profile")) return named_source(variables, profile);
    name = profile["source_profile"];
  }
  return unusable("source_profile leads in a circle");
}

}  // namespace

Result<Recipe> profile_recipe(const Table& variables, const std::string& name) {
  std::string last = name;
  std::vector<Role> roles;
  Result<Recipe> out = follow_profiles(variables, last, roles);
  if (!out) return unusable("profile '" + last + "': " + out.error().what, out.error().hint);
  out->roles.insert(out->roles.end(), roles.rbegin(), roles.rend());
  out->of_profile = true;
  return out;
}

Result<Recipe> default_recipe(const Table& variables) {
  if (variables.has("AWS_ACCESS_KEY_ID") || variables.has("AWS_SECRET_ACCESS_KEY"))
    return variable_keys(variables);
  if (variables.has("AWS_WEB_IDENTITY_TOKEN_FILE")) {
    if (!variables.has("AWS_ROLE_ARN"))
      return unusable("AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN");
    return web_identity(variables["AWS_WEB_IDENTITY_TOKEN_FILE"],
                        {variables["AWS_ROLE_ARN"], variables["AWS_ROLE_SESSION_NAME"]});
  }
  const std::string name = profile_name(variables, "");
  const std::optional<Table> profile = read_profile(variables, name);
  if (profile ? names_keys(*profile) : name != "default") return profile_recipe(variables, name);
  if (has_container(variables)) return container(variables);
  return instance(variables, profile.value_or(Table()));
}

Result<credentials::Credential> parse_keys(std::string_view json, const std::string& origin) {
  const Result<Value> parsed = read_json(json);
  if (!parsed || !parsed->is_object()) return unusable(origin + " gave no JSON object");
  const auto text = [&](std::string_view name) {
    const Value* const value = parsed->as_object()->find(name);
    return value ? std::string(value->raw()) : std::string();
  };
  credentials::Credential out{text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")};
  if (out.session_token.empty()) out.session_token = text("Token");
  if (out.user.empty() || out.secret.empty())
    return unusable(origin + " gave no AccessKeyId and SecretAccessKey");
  if (text("Expiration").empty()) return out;
  const Result<WallTime> expires = parse_iso8601(text("Expiration"));
  if (!expires) return unusable(origin + " gave an Expiration that is no time of ISO 8601");
  out.expires = *expires;
  return out;
}

}  // namespace drom::aws
