// drom.commandCredentials: a program prints the password or token.
#include <algorithm>
#include <iomanip>
#include <sstream>

#include "base/moment.hpp"
#include "base/utf8.hpp"
#include "config/option_value.hpp"
#include "credentials/beans.hpp"
#include "credentials/source.hpp"
#include "drom/base/json.hpp"
#include "rt/command_output.hpp"
#include "rt/failpoint.hpp"
#include "rt/lane.hpp"

namespace drom::credentials {
namespace {

constexpr size_t kOutputMax = 64 * 1024;
constexpr int64_t kLifetimeMaxS = 365 * 86'400;

// The first of these members, at the top or below `data`, where Vault puts them.
const Value* member(const Object& object, std::initializer_list<const char*> names) {
  const Value* const data = object.find("data");
  for (const Object* const place : {&object, data ? data->as_object() : nullptr})
    for (const char* const name : names)
      if (const Value* const found = place ? place->find(name) : nullptr;
          found && !found->is_null())
        return found;
  return nullptr;
}

Error wrong_output(const std::string& what) {
  return Error(ErrorKind::denied, "the output of the command " + what,
               "print one line, or a JSON object with `token` and `expires_in` or `expires_at`");
}

Result<Credential> read_json(const Object& object, WallTime now) {
  Credential out;
  const Value* const secret = member(object, {"token", "access_token", "accessToken", "password"});
  if (!secret || !secret->is_text()) return wrong_output("has no token or password");
  out.secret = secret->raw();
  if (const Value* const user = member(object, {"username", "user"})) out.user = user->to_text();
  if (const Value* const life = member(object, {"expires_in", "lease_duration"})) {
    const std::optional<int64_t> seconds = life->to_int();
    if (!seconds || *seconds < 0)
      return wrong_output("has a lifetime that is no number of seconds");
    if (*seconds > 0) out.expires = now + std::chrono::seconds(std::min(*seconds, kLifetimeMaxS));
  } else if (const Value* const end = member(object, {"expires_at", "expires_on"})) {
    const Result<WallTime> moment = to_moment(*end);
    if (!moment) return wrong_output("has an expiry that is no point in time");
    out.expires = *moment;
  }
  return out;
}

Result<Credential> read_output(std::string_view text, WallTime now) {
  text = without_byte_order_mark(text);
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  const Result<Value> json = parse_json(text);
  Result<Credential> out = Credential{.secret = std::string(text)};
  if (json && json->as_object()) out = read_json(*json->as_object(), now);
  if (!out) return out;
  if (out->secret.empty()) return wrong_output("is empty");
  if (std::ranges::any_of(out->secret + out->user, [](unsigned char c) { return c < ' '; }))
    return wrong_output("has several lines or control characters");
  return out;
}

class CommandProvider final : public Provider {
 public:
  CommandProvider(std::vector<std::string> words, const Config& config, BuildContext& context)
      : words_(std::move(words)),
        timeout_(config.duration("timeout")),
        ttl_(config.duration("ttl")),
        clock_(context.clock()),
        lane_(make_lane(context)) {}

  std::string cache_key(const Target& target) const override {
    std::string out;
    for (const std::string& word : words_for(target)) out += word + '\0';
    return out;
  }

  async<Result<Credential>> fetch(Target target) override {
    if (failpoint("reach_out", &words_.front()))
      co_return Error(ErrorKind::denied, "a proof starts no command");
    if (target.host.starts_with('-') || target.user.starts_with('-'))
      co_return Error(ErrorKind::denied, "a host or user that begins with '-' would be an option");
    const auto run = [words = words_for(target), timeout = timeout_] {
      return command_output(words, timeout, kOutputMax);
    };
    const Result<std::string> output = co_await lane_().call(run);
    if (!output) co_return output.error();
    Result<Credential> out = read_output(*output, clock_.wall());
    if (out && !out->expires) out->keep = ttl_;
    co_return out;
  }

 private:
  // The command is split before it is filled in, so a value is never more than one argument.
  std::vector<std::string> words_for(const Target& target) const {
    const std::pair<std::string_view, std::string> marks[] = {
        {"{host}", target.host}, {"{port}", std::to_string(target.port)}, {"{user}", target.user}};
    std::vector<std::string> out = words_;
    for (size_t i = 1; i < out.size(); ++i)
      for (const auto& [mark, value] : marks)
        if (const size_t at = out[i].find(mark); at != std::string::npos)
          out[i].replace(at, mark.size(), value);
    return out;
  }

  std::vector<std::string> words_;
  milliseconds timeout_, ttl_;
  Clock& clock_;
  std::function<Lane&()> lane_;
};

ConfigSpec command_spec() {
  ConfigSpec spec;
  spec.name = "drom.commandCredentials";
  spec.title = "Credentials from a command";
  spec.doc =
      "Runs a program that prints a password or token, for the option credentialsProvider. The "
      "output is one line, or a JSON object with `token` or `password`, and optionally `username` "
      "and `expires_in` or `expires_at`. It is never logged.";
  spec.options = {
      {.name = "command",
       .doc = "The program and its arguments, without a shell; double quotes keep words together. "
              "{host}, {port} and {user} stand for what is being logged in to.",
       .example = "gcloud sql generate-login-token",
       .required = true},
      {.name = "ttl",
       .type = OptionType::duration,
       .doc = "How long an output without an expiry is used.",
       .fallback = "5m",
       .minimum = 1,
       .maximum = kLifetimeMaxS * 1000},
      {.name = "timeout",
       .type = OptionType::duration,
       .doc = "The time after which the program is killed.",
       .fallback = "10s",
       .minimum = 1,
       .maximum = 600'000},
  };
  add_bean_options(spec);
  spec.example =
      "- beans:\n    - name: login\n      type: drom.commandCredentials\n      properties:\n"
      "        command: gcloud sql generate-login-token\n";
  return spec;
}

Result<void> make_command_bean(const std::string& name, const Config& config,
                               BuildContext& context) {
  std::vector<std::string> words;
  std::istringstream in(config.text("command"));
  for (std::string word; in >> std::quoted(word);) words.push_back(word);
  if (words.empty() || std::ranges::count(config.text("command"), '"') % 2 == 1)
    return Error(ErrorKind::config, "a double quote in the command is never closed");
  bind_provider(name, std::make_shared<CommandProvider>(std::move(words), config, context), config,
                context);
  return {};
}

}  // namespace

BeanInfo command_bean() { return {"drom.commandCredentials", command_spec, make_command_bean, {}}; }

}  // namespace drom::credentials
