#include "drom/app.hpp"

#include <cstdio>

#include "admin/management.hpp"
#include "app/property_files.hpp"
#include "app/threads_option.hpp"
#include "dsl/yaml_reader.hpp"
#include "history/history.hpp"
#include "otel/otel.hpp"
#include "rt/files/text_file.hpp"

namespace drom {

namespace {

struct CommandLine {
  EngineOptions options;
  int error = 0;
};

// -D name=value, -Dname=value, --threads N.
CommandLine parse(int argc, char** argv, Named defaults) {
  CommandLine out;
  std::vector<std::pair<std::string, std::string>> defines;
  for (int i = 1; i < argc; ++i) {
    std::string text = argv[i];
    const std::optional<size_t> threads =
        text == "--threads" && i + 1 < argc ? parse_threads(argv[i + 1]) : std::nullopt;
    if (threads) {
      out.options.threads = *threads;
      ++i;
      continue;
    }
    if (text == "-D" && i + 1 < argc) {
      text = argv[++i];
    } else if (text.starts_with("-D")) {
      text.erase(0, 2);
    } else {
      text.clear();
    }
    const size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) {
      std::fprintf(stderr, "usage: %s [-D name=value]... [--threads N|auto]\n", argv[0]);
      out.error = 64;
      return out;
    }
    defines.emplace_back(text.substr(0, equals), text.substr(equals + 1));
  }
  Diagnostics problems;
  const auto table = read_properties(defines, {"."}, problems);
  for (const auto& [name, value] : defaults)
    if (!table->property(name)) table->define(name, value);
  out.options.properties = table;
  std::fputs(problems.render().c_str(), stderr);
  if (problems.has_errors()) out.error = 78;
  return out;
}

struct ManagementUse {
  static ManagementUse& of(Engine& engine) {
    return engine.context().shared<ManagementUse>(std::make_shared<ManagementUse>);
  }
  bool opened = false;
};

async<Result<void>> warn_of_closed_port(Engine& engine) {
  if (!ManagementUse::of(engine).opened)
    engine.log().warn(
        "drom",
        "drom.management.port or .enabled is set, but start() opens no port for health, metrics and the console "
        "(call App::open_management() before it, or use drom::Embedded)");
  co_return Result<void>();
}

}  // namespace

App::App(EngineOptions options) : engine_(std::make_unique<Engine>(std::move(options))) {
  register_builtin(engine_->registry());
}

App::App(int argc, char** argv, Named defaults) {
  CommandLine line = parse(argc, argv, defaults);
  usage_error_ = line.error;
  engine_ = std::make_unique<Engine>(std::move(line.options));
  register_builtin(engine_->registry());
}

std::shared_ptr<const PropertySource> load_properties(
    const std::vector<std::pair<std::string, std::string>>& defines,
    const std::vector<std::string>& folders, Diagnostics& diagnostics) {
  return read_properties(defines, folders, diagnostics);
}

bool App::load(const std::string& file) {
  const std::optional<std::string> text = file::read_text(file);
  if (!text) {
    engine_->diagnostics().error("E0001", Location{std::make_shared<const std::string>(file), 0, 0},
                                 "the file cannot be read");
    return false;
  }
  ContextSpec spec;
  const bool fine = read_yaml(*text, file, engine_->registry(), spec, engine_->diagnostics());
  engine_->add(std::move(spec));
  return fine;
}

bool App::build() {
  engine_->add(routes_.take());
  engine_->build();
  const auto management = http::read_management_settings(engine_->context().properties());
  if (!management)
    engine_->diagnostics().error("E0212", Location(), management.error().what,
                                 management.error().hint);
  else if (*management && !engine_->manual_clock())
    engine_->context().on_start("check of the management port",
                                [&engine = *engine_] { return warn_of_closed_port(engine); });
  if (!engine_->diagnostics().has_errors()) history::prepare(*engine_);
  return !engine_->diagnostics().has_errors();
}

int App::run() {
  if (usage_error_ != 0) return usage_error_;
  if (!build()) {
    std::fputs(engine_->diagnostics().render().c_str(), stderr);
    return 78;
  }
  for (const Diagnostic& problem : engine_->diagnostics().items())
    if (problem.code == "E0217") engine_->log().warn("drom", problem.what + ": " + problem.hint);
  return serve();
}

Result<void> App::open_management() {
  if (std::exchange(ManagementUse::of(*engine_).opened, true)) return {};
  otel::export_from(*engine_);
  const auto settings = http::read_management_settings(engine_->context().properties());
  return settings && *settings ? serve_management(*engine_, **settings) : Result<void>();
}

int App::serve(const std::function<bool()>& end_early) {
  if (const Result<void> serving = open_management(); !serving) {
    engine_->log().error("drom", "cannot start: " + serving.error().message());
    return 78;
  }
  return engine_->run(end_early);
}

}  // namespace drom
