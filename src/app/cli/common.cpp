#include "app/cli/common.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <filesystem>
#include <set>

#include "config/properties.hpp"
#include "config/suggest.hpp"
#include "engine/catalog/catalog.hpp"
#include "observe/spd_log.hpp"
#include "rt/files/text_file.hpp"

namespace drom::cli {
namespace {

namespace fs = std::filesystem;

LogLevel parse_log_level(const std::string& text) {
  for (const auto& [name, level] :
       {std::pair{"trace", LogLevel::trace}, std::pair{"debug", LogLevel::debug},
        std::pair{"warn", LogLevel::warn}, std::pair{"error", LogLevel::error},
        std::pair{"off", LogLevel::off}})
    if (text == name) return level;
  return LogLevel::info;
}

bool is_yaml(const fs::path& path) {
  return path.extension() == ".yaml" || path.extension() == ".yml";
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

// A -D without effect is a typing error, or meant for another file.
void warn_of_unused(const Defines& defines, const std::set<std::string, std::less<>>& asked,
                    const std::vector<std::string>& files) {
  std::string texts;  // ${properties:name} is only requested at run time
  for (const std::string& file : files) texts += file::read_text(file).value_or("");
  for (const auto& [name, value] : defines) {
    if (name.starts_with("drom.")) continue;  // of the program itself, which knows them all
    if (asked.contains(name) || texts.find(name) != std::string::npos) continue;
    const std::vector<std::string> known(asked.begin(), asked.end());
    const std::string hint = near_candidate(name, known) ? "; " + did_you_mean(name, known) : "";
    std::fprintf(stderr, "warning: -D %s: no file asks for this property%s\n", name.c_str(),
                 hint.c_str());
  }
}

bool is_scheme(const std::string& name) {
  Registry registry;
  register_builtin(registry);
  return name == "*" || registry.component(name) || catalog::find(catalog::Kind::component, name);
}

}  // namespace

std::vector<std::string> folders_of(const std::vector<std::string>& files) {
  std::vector<std::string> out;
  for (const std::string& file : files) {
    std::string folder = fs::path(file).parent_path().string();
    if (folder.empty()) folder = ".";
    if (std::find(out.begin(), out.end(), folder) == out.end()) out.push_back(folder);
  }
  return out;
}

bool expand(const std::vector<std::string>& names, Wanted wanted, std::vector<std::string>& out) {
  for (const std::string& name : names) {
    std::error_code ec;
    if (!fs::is_directory(name, ec)) {
      if (!fs::exists(name, ec)) {
        std::fprintf(stderr, "error: no such file: %s\n", name.c_str());
        return false;
      }
      out.push_back(name);
      continue;
    }
    std::vector<std::string> found;
    for (const auto& entry : fs::recursive_directory_iterator(name, ec))
      if (entry.is_regular_file() && is_yaml(entry.path()) &&
          entry.path().stem().string().ends_with("_test") == (wanted == Wanted::tests))
        found.push_back(entry.path().string());
    if (found.empty()) {
      std::fprintf(stderr, "error: no %s.yaml file in folder %s\n",
                   wanted == Wanted::tests ? "*_test" : "", name.c_str());
      return false;
    }
    std::sort(found.begin(), found.end());
    out.insert(out.end(), found.begin(), found.end());
  }
  return true;
}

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

bool split_defines(const std::vector<std::string>& texts, Defines& out) {
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) {
      std::fprintf(stderr, "error: -D %s: expected NAME=VALUE\n", text.c_str());
      return false;
    }
    out.emplace_back(text.substr(0, equals), text.substr(equals + 1));
  }
  return true;
}

void print_problems(const Diagnostics& diagnostics) {
  const std::string text = diagnostics.render();
  std::fputs(text.c_str(), stderr);
}

int read_inputs(const FileOptions& options, Inputs& out) {
  std::vector<std::string> names, texts = options.defines;
  out.stubs = options.stubs;
  // `-D a=1 b=2` and `--stub kafka sql` set both.
  for (const std::string& name : options.files) {
    std::error_code ec;
    const bool exists = fs::exists(name, ec);
    if (!exists && !options.stubs.empty() && is_scheme(name)) {
      out.stubs.push_back(name);
    } else {
      (exists || name.find('=') == std::string::npos ? names : texts).push_back(name);
    }
  }
  if (names.empty()) names = options.files;
  if (!split_defines(texts, out.defines)) return kUsage;
  return expand(names, Wanted::routes, out.files) ? kOk : kNoInput;
}

std::unique_ptr<App> load_files(const FileOptions& options, EngineOptions engine_options,
                                int& exit_code) {
  Inputs inputs;
  exit_code = read_inputs(options, inputs);
  if (exit_code != kOk) return nullptr;
  const auto& [files, defines, stubs] = inputs;
  Diagnostics problems;
  const auto properties =
      std::make_shared<AskedProperties>(load_properties(defines, folders_of(files), problems));
  engine_options.properties = properties;
  engine_options.stub_schemes = stubs;
  if (!engine_options.log)
    engine_options.log = make_log(parse_log_level(options.log_level),
                                  options.log_format == "json" ? LogFormat::json : LogFormat::text);
  auto app = std::make_unique<App>(std::move(engine_options));
  bool fine = !problems.has_errors();
  print_problems(problems);
  for (const std::string& file : files) {
    const bool read = app->load(file);
    fine = fine && read;
  }
  // Build even after an invalid file, so that all errors are reported at once.
  const bool built = app->build();
  print_problems(app->engine().diagnostics());
  warn_of_unused(defines, properties->loaded(), files);
  if (fine && built) return app;
  exit_code = kConfig;
  return nullptr;
}

}  // namespace drom::cli
