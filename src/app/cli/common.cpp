#include "app/cli/common.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <set>

#include "app/threads_option.hpp"
#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "config/suggest.hpp"
#include "observe/stderr_log.hpp"
#include "rt/files/text_file.hpp"

namespace drom::cli {
namespace {

LogLevel parse_log_level(const std::string& text) {
  for (const auto& [name, level] :
       {std::pair{"trace", LogLevel::trace}, std::pair{"debug", LogLevel::debug},
        std::pair{"warn", LogLevel::warn}, std::pair{"error", LogLevel::error},
        std::pair{"off", LogLevel::off}})
    if (text == name) return level;
  return LogLevel::info;
}

// Records which properties the files request while loading.
class AskedProperties final : public PropertySource, public PropertyList {
 public:
  explicit AskedProperties(std::shared_ptr<const PropertySource> source)
      : source_(std::move(source)) {}
  std::optional<std::string> property(std::string_view key) const override {
    if (loading_) asked_.emplace(key);
    return source_->property(key);
  }
  std::optional<std::string> environment(std::string_view name) const override {
    return source_->environment(name);
  }
  std::vector<std::string> names() const override { return list().names(); }
  bool is_from_file(std::string_view key) const override { return list().is_from_file(key); }
  Location where(std::string_view key) const override { return list().where(key); }
  // Stops recording, because engine threads read properties from here on.
  std::set<std::string, std::less<>> loaded() {
    loading_ = false;
    return std::move(asked_);
  }

 private:
  const PropertyList& list() const { return dynamic_cast<const PropertyList&>(*source_); }

  std::shared_ptr<const PropertySource> source_;
  std::atomic<bool> loading_ = true;
  mutable std::set<std::string, std::less<>> asked_;
};

// Problems of the files are printed at every log level, in the format of the log.
void report(const FileOptions& options, LogLevel level, std::string_view text) {
  if (options.log_format == "json")
    make_log(level, LogFormat::json)->write(level, "drom", trimmed(text));
  else
    std::fwrite(text.data(), 1, text.size(), stderr);
}

void report(const FileOptions& options, const Diagnostics& problems) {
  if (const std::string text = problems.render(); !text.empty())
    report(options, problems.has_errors() ? LogLevel::error : LogLevel::warn, text);
}

// A -D without effect is a typing error, or meant for another file.
void warn_of_unused(const FileOptions& options, const Defines& defines,
                    const std::set<std::string, std::less<>>& asked,
                    const std::vector<std::string>& files) {
  std::string texts;  // ${properties:name} is only requested at run time
  for (const std::string& file : files) texts += file::read_text(file).value_or("");
  for (const auto& [name, value] : defines) {
    // The engine checks its own settings.
    if (name.starts_with("drom.") || name.starts_with("camel.")) continue;
    if (asked.contains(name) || texts.find(name) != std::string::npos) continue;
    const std::vector<std::string> known(asked.begin(), asked.end());
    const std::string hint = near_candidate(name, known) ? "; " + did_you_mean(name, known) : "";
    report(options, LogLevel::warn,
           "warning: -D " + name + ": no file asks for this property" + hint + "\n");
  }
}

}  // namespace

void add_file_options(CLI::App& verb, FileOptions& options, bool logging) {
  verb.add_option("files", options.files, "Route files in YAML, or folders of them")
      ->required()
      ->type_name("FILE|DIR");
  // One value each: `-D port=8080 routes.yaml --dev` names a file.
  verb.add_option("-D,--define", options.defines, "Sets a property for {{name}} placeholders")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  verb.add_option(
          "--stub", options.stubs,
          "Schemes to replace by stub endpoints; '*' stands in for connectors, Java beans, scripts and settings that are missing")
      ->type_name("SCHEME")
      ->delimiter(',')
      ->allow_extra_args(false);
  if (!logging) return;
  verb.add_option("--log-level", options.log_level, "How much to log")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error", "off"}))
      ->capture_default_str();
  verb.add_option("--log-format", options.log_format, "Log lines for people or for machines")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
}

void add_threads_option(CLI::App& verb, size_t& threads, const std::string& help) {
  const auto read = [&threads](const std::string& text) {
    const std::optional<size_t> count = parse_threads(text);
    if (!count)
      throw CLI::ValidationError(
          "--threads", "expected " + std::string(kThreadsExpected) + ", found '" + text + "'");
    threads = *count;
  };
  verb.add_option_function<std::string>("--threads", read, help)
      ->type_name("N|auto")
      ->default_str("1");
}

std::unique_ptr<App> load_files(const FileOptions& options, EngineOptions engine_options,
                                int& exit_code, const Loading& loading) {
  Inputs inputs;
  exit_code = read_inputs(options, inputs);
  if (exit_code != kOk) return nullptr;
  const std::vector<std::string>& files = inputs.files;
  Diagnostics problems;
  const auto properties =
      std::make_shared<AskedProperties>(load_properties(inputs.defines, inputs.folders, problems));
  engine_options.properties = properties;
  engine_options.blocking_limit = {};  // route files have no functions of a program
  engine_options.stub_schemes = inputs.stubs;
  engine_options.masks_log = true;
  if (!engine_options.log)
    engine_options.log = make_log(parse_log_level(options.log_level),
                                  options.log_format == "json" ? LogFormat::json : LogFormat::text);
  for (const FileNote& note : inputs.notes) {
    const LogLevel level = note.warning ? LogLevel::warn : LogLevel::info;
    if (engine_options.log->enabled(level)) engine_options.log->write(level, "drom", note.text);
  }
  auto app = std::make_unique<App>(std::move(engine_options));
  if (loading.prepare) loading.prepare(*app);
  bool fine = !problems.has_errors();
  report(options, problems);
  for (const std::string& file : files) {
    const bool read = app->load(file);
    fine = fine && read;
  }
  // Build even after an invalid file, so that all errors are reported at once.
  const bool built = app->build();
  if (!loading.keeps_errors) report(options, app->engine().diagnostics());
  warn_of_unused(options, inputs.defines, properties->loaded(), files);
  if (fine && built) return app;
  exit_code = kConfig;
  return loading.keeps_errors ? std::move(app) : nullptr;
}

}  // namespace drom::cli
