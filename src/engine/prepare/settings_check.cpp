#include "engine/prepare/settings_check.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "config/suggest.hpp"
#include "engine/catalog/catalog.hpp"
#include "engine/context.hpp"
#include "engine/endpoint_options.hpp"
#include "engine/prepare/walk.hpp"

namespace drom {
namespace {

// Names below `camel.`; `*` stands for any rest, and `=` limits a row to one value. `main` also
// stands for `springboot`.

// They are read later, or only where they matter.
constexpr std::string_view kObeyed =
    "main.name, main.profile, main.allowUseOriginalMessage, main.routeFilterIncludePattern, "
    "main.routeFilterExcludePattern, main.autoStartup, main.autoStartupExcludePattern, server.host, "
    "server.port, management.enabled, management.host, management.port, variable.*, "
    "component.kamelet.location, kubernetes-config.mount-path-*, k.mount-path.*";

// They tune the JVM or Camel's tools, or ask for what happens anyway.
constexpr std::string_view kHarmless =
    "main.description, main.jmx*, main.startupRecorder*, main.startupSummaryLevel, "
    "main.autoConfiguration*, main.autowiredEnabled, main.basePackageScan*, main.bean*, "
    "main.compileWorkDir, main.consumerTemplateCacheSize, main.producerTemplateCacheSize, "
    "main.exchangeFactory*, main.load*, main.typeConverterStatisticsEnabled, "
    "main.endpointRuntimeStatisticsEnabled, main.endpointLazyStartProducer, "
    "main.inflightRepositoryBrowseEnabled, main.camelEventsTimestampEnabled, main.lightweight, "
    "main.sourceLocationEnabled, main.threadNamePattern, main.shutdownLog*, main.shutdownSuppress*, "
    "main.runController, main.mainRunController, main.modeline=true, main.tracing=false, "
    "main.streamCachingEnabled=true, main.caseInsensitiveHeaders=true, main.messageHistory=false, "
    "main.devConsoleEnabled=false, main.routesReloadEnabled=false, server.enabled=true, "
    "server.path=/, server.staticEnabled=false, health.enabled, metrics.enabled, "
    "management.healthCheckEnabled=true, management.metricsEnabled=true, debug.enabled=false, "
    "trace.enabled=false, rest.component=platform-http, rest.bindingMode=off, threadpool.*, "
    "jbang.dependencies, jbang.repos, jbang.gav, jbang.runtime, jbang.classpathFiles, "
    "jbang.camel-version, jbang.kameletsVersion, jbang.javaVersion, jbang.quarkus*, "
    "jbang.springBootVersion";

// Names below `drom.`, as docs/guide/settings.md lists them. The owner of a group with `*` checks
// the names in it.
constexpr std::string_view kOwnSettings =
    "fastPaths, expressionBudget, resilience.*, http.*, management.*, history.enabled, "
    "history.routes, history.dataSource, history.maxAge, history.maxSize, history.keyHeaders, "
    "history.bodies, tracing.steps, tracing.credentialsProvider, stallAfter, stallAfter.*, "
    "vault.timeout, vault.*.folder, vault.*.command, loginPauses, exec.allow, "
    // lint: allow(plugin-name) a setting of data sources
    "sql.acceptRowSecurity, run.maxIdleSeconds, run.maxMessages, run.maxSeconds, failOnce";

constexpr std::string_view kOnlyOfMain = "name, profile, allowUseOriginalMessage";

// Below camel.component.NAME.
constexpr std::string_view kHarmlessOptions =
    "enabled=true, autowiredEnabled, lazyStartProducer, healthCheck*, bridgeErrorHandler=false";

constexpr std::string_view kSwitches =
    "camel.server.authenticationEnabled, camel.management.authenticationEnabled, camel.ssl.enabled";

struct Advice {
  std::string_view names;  // the first row that matches counts
  std::string_view hint;
};
constexpr Advice kAdvice[] = {
    {"ssl.*, server.useGlobalSsl*, rest.scheme",
     "for the server, set drom.http.certificateFile and drom.http.keyFile; give a client the TLS "
     "options of its endpoint; then remove this setting"},
    {"server.auth*, server.basic*, server.jwt*",
     "give the routes the option login, as the login guide shows; then remove this setting"},
    {"management.auth*, management.basic*, management.jwt*, management.useGlobalSsl*",
     "set drom.management.token, and for TLS drom.management.certificateFile and .keyFile; health and metrics need no login, so keep the server on a private address; then remove this setting"},
    {"server.maxBodySize", "give the endpoint its option maxBodySize"},
    {"server.path", "write the prefix in the paths, or as contextPath of restConfiguration"},
    {"main.routesInclude*, main.routesExclude*, main.routesCollector*, main.javaRoutes*",
     "the files and folders of the command line are loaded; camel.main.routeFilterExcludePattern "
     "leaves routes out"},
    {"main.routesReload*", "use `drom run --dev`"},
    {"main.shutdownTimeout", "use `drom run --shutdown-timeout`"},
    {"main.duration*",
     "durationMaxSeconds, durationMaxIdleSeconds and durationMaxMessages end the run"},
    {"main.fileConfigurations, main.propertyPlaceholderLocation",
     "move these properties to application.properties, or to the file of a profile"},
    {"opentelemetry.*, opentelemetry2.*, telemetryDev.*",
     "set the variable OTEL_EXPORTER_OTLP_ENDPOINT, as the tracing guide shows"},
    {"rest.*", "write it in the item `restConfiguration` of a route file"},
    // lint: allow(plugin-name) a group of Camel's settings
    {"dataformat.*, language.*", "write the option in the step"},
    {"vault.*", "set drom.vault.KIND.folder or drom.vault.KIND.command"},
    {"kamelet.*", "no kamelet in use has this name and parameter"},
    {"resilience4j.*, faulttolerance.*", "no circuit breaker in use has this option"},
};

bool is_listed(std::string_view list, std::string_view name, std::string_view value = {}) {
  const std::string folded = folded_setting(name);
  return std::ranges::any_of(split_list(list), [&](std::string_view row) {
    const size_t equals = row.find('=');
    if (equals != std::string_view::npos && !iequals(row.substr(equals + 1), value)) return false;
    row = row.substr(0, equals);
    if (!row.ends_with('*')) return folded == folded_setting(row);
    row.remove_suffix(1);
    return row.ends_with('.') ? setting_below(name, row).has_value()
                              : folded.starts_with(folded_setting(row));
  });
}

// Unlike Camel's settings, ours have one spelling.
bool is_own_setting(std::string_view name) {
  return std::ranges::any_of(split_list(kOwnSettings), [&](const std::string& row) {
    const size_t star = row.find('*');
    if (star == std::string::npos) return name == "drom." + row;
    return name.starts_with("drom." + row.substr(0, star)) && name.ends_with(row.substr(star + 1));
  });
}

// Short words count only at the start of a word: `accessLog` is not about SSL.
bool has_word(std::string_view name, std::string_view words) {
  constexpr size_t kShortMax = 4;
  const bool capitals =
      std::ranges::none_of(name, [](unsigned char c) { return std::islower(c) != 0; });
  std::string parts = "-" + (capitals ? std::string(name) : dashed(name));
  std::ranges::transform(parts, parts.begin(),
                         [](char c) { return is_letter_or_digit(c) ? small_letter(c) : '-'; });
  const std::string folded = folded_setting(name);
  return std::ranges::any_of(split_list(words), [&](const std::string& word) {
    return word.size() > kShortMax ? folded.contains(word) : parts.contains("-" + word);
  });
}

bool names_security(std::string_view name) {
  return has_word(name,
                  "ssl, tls, mtls, sasl, jwt, jaas, oauth, oidc, authent, authoriz, authmethod, "
                  "authtype, basicauth, basicproperties, secur, keystore, truststore, sslcontext, "
                  "certificate, kerberos");
}

bool names_login(std::string_view name) {
  return names_security(name) ||
         (has_word(name,
                   "auth, user, passw, token, secret, credential, apikey, accesskey, login") &&
          !has_word(name, "useragent, tokeniz"));
}

class SettingsCheck {
 public:
  SettingsCheck(ContextSpec& spec, const EngineProperties& properties, EngineContext& context)
      : properties_(properties), context_(context) {
    // ${properties:name} is read at run time.
    walk(spec, [this](const StepSpec& node) {
      for (const OptionText& option : node.options)
        for (const std::string* const text : {&option.text, &option.expression.text})
          if (text->contains(":camel.") || text->contains(":drom.")) texts_ += *text + '\n';
    });
    // First, because looking at a value counts as reading it. A route that reads the settings of
    // a server does not secure it.
    for (const std::string& setting : properties.settings()) {
      const bool read =
          properties.was_read(setting) || belongs_to_a_bean(setting) || texts_.contains(setting);
      if (!read || is_listed(kSwitches, setting)) unread_.push_back(setting);
    }
  }

  void run() {
    for (const std::string& setting : unread_) check(setting);
    // The servers of Camel's runtimes, whose port is read too.
    for (const std::string& name : properties_.names()) {
      const bool of_server = name.starts_with("quarkus.http.") || name.starts_with("server.ssl.") ||
                             name.starts_with("spring.security.");
      if (of_server && names_login(name) && !is_off(name))
        report(name, false, "the server has no login, and TLS only with drom.http.certificateFile");
      else if (name.starts_with('%') && name.contains(".camel."))
        report(name, false, "move it to application-PROFILE.properties");
      else if (setting_below(name, "drom"))
        check_own(name);
    }
  }

 private:
  // The maker of beans reports their problems.
  bool belongs_to_a_bean(const std::string& setting) const {
    const std::string prefix = "camel.beans.";
    return setting.starts_with(prefix) &&
           properties_.was_read(setting.substr(0, setting.find('.', prefix.size())));
  }

  std::string value_of(const std::string& setting) const {
    Diagnostics ignored;
    const std::string text = properties_.property(setting).value_or("");
    return std::string(
        trimmed(resolve_placeholders(text, properties_, {}, ignored).value_or(text)));
  }

  bool is_off(const std::string& setting) const {
    const std::string value = value_of(setting);
    return value.empty() || iequals(value, "false") || iequals(value, "none");
  }

  // The details of a login or of TLS do not count beside a switch that says `false`.
  bool is_switched_off(std::string_view name) const {
    for (const auto& [names, option] :
         {std::pair("ssl.*", "ssl.enabled"),
          std::pair("server.auth*, server.basic*, server.jwt*", "server.authenticationEnabled"),
          std::pair("management.auth*, management.basic*, management.jwt*",
                    "management.authenticationEnabled")})
      if (is_listed(names, name) && !is_listed(option, name))
        return iequals(value_of(std::string("camel.") + option), "false");
    return false;
  }

  // A placeholder can read any name.
  void check_own(const std::string& name) {
    if (is_own_setting(name) || properties_.was_read(name) || texts_.contains(name)) return;
    std::vector<std::string> known;
    for (const std::string& row : split_list(kOwnSettings))
      if (!row.contains('*')) known.push_back("drom." + row);
    for (const char* const common : {"drom.http.host", "drom.http.port", "drom.management.port"})
      known.emplace_back(common);
    report(name, false,
           near_candidate(name, known) ? did_you_mean(name, known)
                                       : "remove it; `drom doc settings` lists those that work");
  }

  void check(const std::string& setting) {
    std::string name(*setting_below(setting, "camel"));
    if (const auto rest = setting_below(name, "springboot"); rest && !is_listed(kOnlyOfMain, *rest))
      name = "main." + std::string(*rest);
    const std::string value = value_of(setting);
    if (is_listed(kObeyed, name) || is_listed(kHarmless, name, value)) return;
    if (const auto rest = setting_below(name, "component"))
      return check_component(setting, *rest, value);
    bool unsafe = names_security(name) && !is_listed("vault.*, jbang.*", name);
    if (is_listed("rest.scheme", name))
      unsafe = iequals(value, "https") && !properties_.property("drom.http.certificateFile");
    if (is_listed("beans.*", name)) unsafe = names_login(name.substr(name.rfind('.') + 1));
    if (const auto rest = setting_below(setting, "camel.kamelet")) {
      const std::string_view kamelet = rest->substr(0, rest->find('.'));
      unsafe = properties_.was_read("camel.kamelet." + std::string(kamelet)) &&
               names_login(rest->substr(rest->rfind('.') + 1));
    }
    if (unsafe && (is_off(setting) || is_switched_off(name))) return;
    report(setting, unsafe, advice(name));
  }

  // `rest` is NAME.OPTION.
  void check_component(const std::string& setting, std::string_view rest,
                       const std::string& value) {
    const std::vector<std::string> schemes = context_.registry().component_names();
    // The longest scheme wins, since `_` in a variable stands for `.` and for `-`.
    std::string scheme(rest.substr(0, rest.find_first_of("._")));
    for (size_t end = 0; (end = rest.find('_', end + 1)) != std::string_view::npos;) {
      std::string longer(rest.substr(0, end));
      std::ranges::transform(longer, longer.begin(),
                             [](unsigned char c) { return c == '_' ? '-' : small_letter(c); });
      if (context_.registry().component(longer)) scheme = longer;
    }
    if (context_.endpoints().stubbed(scheme)) return;
    const std::string_view option = setting_below(rest, scheme).value_or("");
    if (is_listed(kHarmlessOptions, option, value)) return;
    const ComponentInfo* const component = context_.registry().component(scheme);
    if (!component) {
      const bool typo =
          near_candidate(scheme, schemes) && !catalog::find(catalog::Kind::component, scheme);
      return report(
          setting, typo && names_login(option) && !is_off(setting),
          typo ? did_you_mean(scheme, schemes) : "there is no component '" + scheme + "'");
    }
    const ConfigSpec spec = component->spec();
    if (!component_option(spec, option).empty()) return;
    std::vector<std::string> names;
    for (const OptionSpec& one : spec.options)
      if (!one.path) names.push_back(one.name);
    const std::string* const meant = near_candidate(option, names);
    std::string hint = meant ? did_you_mean(option, names) : "see `drom doc " + scheme + "`";
    for (const ForeignOption& foreign : spec.foreign)
      if (is_listed(foreign.name, option)) hint = foreign.instead;
    const bool unsafe = names_login(option) || (meant && names_login(*meant));
    report(setting, unsafe && !is_off(setting), hint);
  }

  static std::string advice(const std::string& name) {
    const std::vector<std::string> obeyed = split_list(kObeyed);
    if (const std::string* const meant = near_candidate(name, obeyed))
      return "did you mean 'camel." + *meant + "'?";
    for (const Advice& row : kAdvice)
      if (is_listed(row.names, name)) return std::string(row.hint);
    return "nothing reads it; the guide to project folders lists the settings that work";
  }

  void report(const std::string& setting, bool unsafe, const std::string& hint) {
    const Location where = properties_.where(setting);
    if (unsafe)
      context_.diagnostics().error(
          "E0218", where, setting + " asks for a login or TLS, but would have no effect", hint);
    else
      context_.diagnostics().warning("E0217", where, setting + " has no effect", hint);
  }

  const EngineProperties& properties_;
  EngineContext& context_;
  std::vector<std::string> unread_;
  std::string texts_;
};

}  // namespace

void check_settings(ContextSpec& spec, const EngineProperties& properties, EngineContext& context) {
  SettingsCheck(spec, properties, context).run();
}

}  // namespace drom
