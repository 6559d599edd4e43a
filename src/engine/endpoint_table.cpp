#include "engine/endpoint_table.hpp"

#include <set>

#include "base/lazy_library.hpp"
#include "config/option_value.hpp"
#include "config/renewal.hpp"
#include "config/secrets.hpp"
#include "config/uri_text.hpp"
#include "engine/catalog/catalog.hpp"
#include "engine/common_options.hpp"
#include "engine/context.hpp"
#include "engine/endpoint_options.hpp"
#include "engine/engine_properties.hpp"
#include "engine/prepare/aliases.hpp"
#include "engine/prepare/beans.hpp"
#include "engine/stand_ins.hpp"
#include "engine/uri.hpp"
#include "expr/guess.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/checkup.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/placement.hpp"
#include "spi/span_names.hpp"
#include "spi/step_support.hpp"
#include "spi/test_doubles.hpp"
#include "spi/trace/observed_producer.hpp"
#include "spi/trace/places.hpp"

namespace drom {
namespace {

std::string cache_key(const std::string& uri, const std::vector<OptionText>& parameters) {
  std::string key = uri;
  const auto add = [&](const std::string& part) { (key += '\0') += part; };
  for (const OptionText& parameter : parameters) {
    add(parameter.name + (parameter.data ? ":" : "=") + parameter.text);
    for (const std::string& value : parameter.values) add(value);
    if (!parameter.is_expression) continue;
    const ExpressionSpec& expression = parameter.expression;
    add(expression.language + ':' + expression.text);
    add(std::to_string(reinterpret_cast<uintptr_t>(expression.native.get())));
    for (const auto& [name, value] : expression.options) add(name + '=' + value);
  }
  return key;
}

PolicyChoice written_policy(const OptionText& uri, const std::vector<OptionText>& parameters,
                            const PropertySource& properties) {
  PolicyChoice out;
  for (const auto& [name, value] : written_options(uri.text, parameters, properties)) {
    if (same_option(name, "resilience")) out.name = value;
    if (same_option(name, "maxRetries")) out.own_retries = true;
  }
  return out;
}

// "1" is a valid name, host, port and number.
std::string with_sample_data(std::string_view text, std::string_view sample = "1") {
  std::string out;
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (depth > 0) {
      if (text[at] == '{') ++depth;
      if (text[at] == '}') --depth;
    } else if (text.substr(at).starts_with("${")) {
      depth = 1;
      ++at;
      out += sample;
    } else {
      out += text[at];
    }
  }
  return out;
}

// `uri` is as it was computed; the endpoint's own leaves out the query of a URL.
Address address_of(const Endpoint& endpoint, Producer& producer, const std::string& uri) {
  Address out{.server = endpoint.source(), .shown = mask_secrets(split_uri(endpoint.uri()).target)};
  const auto* const receiver = interface_of<Receiver>(producer);
  const size_t slashes = out.shown.find("://");
  if (slashes == std::string::npos || !is_web_address(out.shown)) return out;
  out.server = out.shown.substr(slashes + 3, out.shown.find('/', slashes + 3) - slashes - 3);
  out.url = split_uri(uri).target;
  out.url_is_receiver = receiver && receiver->is_third_party();
  if (out.url_is_receiver) out.shown = mask_path_token(out.shown);
  return out;
}

}  // namespace

bool EndpointTable::stubbed(const std::string& scheme) const {
  const auto* const bean = context_.registry().find<ComponentBean>(scheme);
  if (bean && std::ranges::count(stub_schemes_, bean->scheme) > 0) return true;
  if (is_stubbed_by_star(context_, bean ? bean->scheme : scheme)) return true;
  for (const std::string& name : stub_schemes_)
    if (name == scheme || (name == "*" && !context_.registry().component(scheme))) return true;
  return false;
}

std::string EndpointTable::real_schemes() const {
  std::set<std::string> schemes;
  for (const auto& [key, entry] : endpoints_)
    if (entry.endpoint) schemes.insert(split_uri(entry.endpoint->uri()).scheme);
  std::string out;
  for (const std::string& scheme : schemes) {
    const ComponentInfo* const info = context_.registry().component(scheme);
    if (info && !info->stands_in && !info->calls_route) out += (out.empty() ? "" : ", ") + scheme;
  }
  return out;
}

// A scheme that the user has named needs no warning.
void EndpointTable::warn_of_stub(const std::string& scheme, const Location& where) {
  const Registry& registry = context_.registry();
  if (registry.component(scheme) || std::ranges::count(stub_schemes_, scheme) > 0) return;
  Trial trial(registry, context_.diagnostics());
  if (!trial.active()) return;
  const catalog::Report report = catalog::unknown(registry, catalog::Kind::component, scheme);
  context_.diagnostics().error(report.code, where, report.what, report.hint, report.cause);
  trial.excuse(StandIn::stub);
}

std::unique_ptr<Endpoint> EndpointTable::make_endpoint(const std::string& uri,
                                                       const std::vector<OptionText>& parameters,
                                                       const Location& where, bool data) {
  Diagnostics& problems = context_.diagnostics();
  const EndpointUri parts = split_uri(uri);
  const bool stub = stubbed(parts.scheme);
  const ComponentInfo* info =
      stub ? context_.registry().stand_in() : context_.registry().component(parts.scheme);
  if (!info) {
    catalog::Report report =
        catalog::unknown(context_.registry(), catalog::Kind::component, parts.scheme);
    problems.error(report.code, where, std::move(report.what), std::move(report.hint),
                   report.cause);
    return nullptr;
  }
  Placement::of(context_).uses(context_.registry(), PartKind::component, info->scheme);
  ConfigSpec spec = info->spec();
  // Any scheme can be stubbed. Without a component, assume the usual path option, `name`.
  const ComponentInfo* const real = context_.registry().component(parts.scheme);
  std::vector<OptionText> options =
      stub ? stub_options(parts, parameters, real ? path_option(real->spec()) : "name", where)
           : endpoint_options(parts, parameters, *info, spec, context_.properties(), where);
  for (OptionText& option : options) option.data = option.data || data;
  if (!stub) restore_origins(uri, context_.properties(), options);
  const CommonEndpointOptions common(options, spec, context_);
  add_foreign_options(context_.registry(), info->scheme, options, spec);
  const size_t before = problems.items().size();
  const Config config = Config::validate(spec, options, where, context_.properties(), problems,
                                         context_.registry().languages());
  for (size_t i = before; i < problems.items().size(); ++i)
    if (problems.items()[i].severity == Severity::error) return nullptr;
  const Result<void> loaded = load_libraries(info->scheme);
  Result<std::unique_ptr<Endpoint>> made = loaded ? info->make(config, context_) : loaded.error();
  if (!made && made.error().type == kNeedsStub && !data &&
      std::ranges::count(stub_schemes_, "*") > 0) {
    stub_schemes_.push_back(parts.scheme);  // for this endpoint only
    std::unique_ptr<Endpoint> stand_in = make_endpoint(uri, parameters, where);
    stub_schemes_.pop_back();
    return stand_in;
  }
  if (TestDoubles* const doubles = made ? TestDoubles::of(context_) : nullptr)
    made = doubles->replace(std::move(*made), *info, config, context_);
  if (made)
    made = guard_endpoint(std::move(*made), common.policy(config), cache_key(uri, parameters),
                          context_);
  if (!made) {
    problems.error("E0402", where, made.error());
    return nullptr;
  }
  return common.apply(config, std::move(*made));
}

Endpoint* EndpointTable::endpoint(const std::string& uri, const std::vector<OptionText>& parameters,
                                  const Location& where) {
  const std::string key = cache_key(uri, parameters);
  const Placement::Building building(context_, Placement::Kind::endpoint, key);
  if (!stub_schemes_.empty()) warn_of_stub(split_uri(uri).scheme, where);
  const auto found = endpoints_.find(key);
  if (found != endpoints_.end()) return found->second.endpoint.get();
  Trial trial(context_.registry(), context_.diagnostics());
  std::unique_ptr<Endpoint> made = make_endpoint(uri, parameters, where);
  if (trial.excuse(StandIn::stub)) {
    // Not kept under `key`, so that each use gets its warning.
    const EndpointUri parts = split_uri(uri);
    const ComponentInfo* const real = context_.registry().component(parts.scheme);
    const std::string path = real ? path_option(real->spec()) : "name";
    if (context_.registry().stand_in())
      return endpoint(stub_for(stub_options(parts, parameters, path, where)[0].text), {}, where);
    context_.diagnostics().error("E0402", where, "this program was built without stubs");
  }
  return endpoints_.emplace(key, EndpointEntry{std::move(made), where})
      .first->second.endpoint.get();
}

Producer* EndpointTable::producer(const std::string& uri, const std::vector<OptionText>& parameters,
                                  const Location& where) {
  const std::string key = cache_key(uri, parameters);
  const Placement::Building building(context_, Placement::Kind::producer, key);
  const auto found = producers_.find(key);
  if (found != producers_.end()) return found->second.producer.get();
  Endpoint* target = endpoint(uri, parameters, where);
  if (!target) return nullptr;
  Result<std::unique_ptr<Producer>> made = target->make_producer();
  if (!made) {
    context_.diagnostics().error(
        "E0403", where, made.error().what,
        catalog::direction_hint(context_.registry(), catalog::Kind::target, uri, made.error()));
    return nullptr;
  }
  add_check(context_, *target, EndpointUse::target, where);
  ProducerEntry entry;
  SendMeter meter = SendMeter::of(context_, target->uri());
  meter.written_timeout = std::max(written_timeout(uri, parameters, context_.properties()),
                                   (*made)->traits().written_timeout);
  entry.producer = std::make_unique<TimedProducer>(std::move(*made), meter);
  entry.uri = target->uri();
  entry.runs_here = Placement::of(context_).runs_here();
  Placement::of(context_).calls(target->source());
  return producers_.emplace(key, std::move(entry)).first->second.producer.get();
}

// They would fail each message. The values are not known yet, so only the names are checked.
void EndpointTable::warn_of_unknown_options(const OptionText& uri,
                                            const std::vector<OptionText>& parameters) {
  const EndpointUri parts = split_uri(with_sample_data(uri.text));
  const ComponentInfo* const info = context_.registry().component(parts.scheme);
  if (!info || info->stands_in || stubbed(parts.scheme)) return;
  Diagnostics found;
  {
    const EngineContext::Visit visit(context_, {.diagnostics = &found});
    ConfigSpec spec = info->spec();
    std::vector<OptionText> options =
        endpoint_options(parts, parameters, *info, spec, context_.properties(), uri.where);
    std::erase_if(options, [](const OptionText& option) { return option.name == "1"; });
    for (OptionText& option : options) option.text = with_sample_data(option.text);
    const CommonEndpointOptions common(options, spec, context_);
    add_foreign_options(context_.registry(), info->scheme, options, spec);
    Config::validate(spec, options, uri.where, context_.properties(), found,
                     context_.registry().languages());
  }
  for (const auto& one : found.items())
    if (one.code == "E0201" || one.code == "E0215")
      context_.diagnostics().warning(one.code, one.where, one.what, one.hint);
}

bool EndpointTable::leaves_process(const Endpoint& endpoint) const {
  const ComponentInfo* const component = context_.registry().component_of(endpoint.uri());
  return component && !component->stays_in_process() && !stubbed(component->scheme);
}

// All messages need the data source, whichever statement they choose.
bool EndpointTable::is_destination(const Endpoint& endpoint, const Producer& producer) const {
  return leaves_process(endpoint) && producer.data_source().empty();
}

Producer& EndpointTable::observed(Producer& producer, Endpoint& endpoint, const Location& where) {
  return *observed_.emplace_back(std::make_unique<ObservedProducer>(
      producer, nullptr, Places::of(context_).add_send(endpoint, where),
      ObservedProducer::Options{
          .carries = leaves_process(endpoint),
          .address = address_of(endpoint, producer, endpoint.uri()),
          .way = is_destination(endpoint, producer) ? Deliveries::add_way(context_) : nullptr}));
}

void EndpointTable::observe(DynamicTarget& target, Endpoint& endpoint, const std::string& uri) {
  const Places& places = Places::of(context_);
  if (!places.computing) return;
  Producer& producer = target.producer ? *target.producer : *target.known;
  SendTarget named{places.mask(endpoint.uri()), interface_of<EndpointSpans>(endpoint)};
  target.producer = std::make_unique<ObservedProducer>(
      producer, std::move(target.producer), *places.computing,
      ObservedProducer::Options{
          leaves_process(endpoint), std::move(named), address_of(endpoint, producer, uri),
          is_destination(endpoint, producer) ? places.computing_way : nullptr});
}

async<Result<void>> EndpointTable::open_producer(ProducerEntry& entry) {
  if (entry.open) co_return Result<void>();
  Result<void> opened = co_await entry.producer->open();
  entry.open = true;
  if (opened) co_return opened;
  // The producer connects on use, so the routes can start. A password refused here must not stop
  // routes to other targets.
  const bool later = opened.error().retryable() || opened.error().kind == ErrorKind::denied;
  if (!later) co_return opened;
  context_.log().warn("drom", "cannot open " + entry.uri + " yet: " + opened.error().message());
  co_return Result<void>();
}

Result<std::unique_ptr<Endpoint>> EndpointTable::dynamic_endpoint(const std::string& uri,
                                                                  UriAuthor author) {
  Diagnostics local;
  const EngineContext::Visit visit(context_, {.diagnostics = &local});
  std::unique_ptr<Endpoint> made = make_endpoint(uri, {}, Location(), author == UriAuthor::message);
  if (made) return made;
  for (const Diagnostic& one : local.items())
    if (one.severity == Severity::error) return Error(ErrorKind::config, one.what, one.hint);
  return Error(ErrorKind::config, "there is no endpoint '" + uri + "'");
}

void EndpointTable::try_target(const std::string& uri, std::vector<OptionText> parameters) {
  Placement& placement = Placement::of(context_);
  const std::string sample = with_sample_data(uri);
  const ComponentInfo* const info = context_.registry().component(split_uri(sample).scheme);
  if (!info) return placement.pin("a target that the message chooses");
  placement.uses(context_.registry(), PartKind::component, info->scheme);
  if (!context_.registry().allows_copies(PartKind::component, info->scheme)) return;
  for (OptionText& parameter : parameters) parameter.text = with_sample_data(parameter.text);
  Diagnostics ignored;
  const EngineContext::Visit visit(context_, {.diagnostics = &ignored});
  const std::unique_ptr<Endpoint> made = make_endpoint(sample, parameters, Location());
  if (!made) return placement.pin("a target whose options the message chooses");
  if (!info->calls_route) return;
  const size_t data = uri.find("${");
  if (data >= uri.find('?')) return placement.calls(made->source());
  const std::string written = uri.substr(0, data);
  placement.calls(made->source().starts_with(written) ? written : "", true);
}

Result<DynamicTarget> EndpointTable::dynamic_target(const std::string& uri, UriAuthor author) {
  DynamicTarget out;
  Endpoint* endpoint = nullptr;
  const bool data = author == UriAuthor::message;
  // Placeholders in message data are literal, so they must not match a route's identical URI.
  if (!data || (!uri.contains("{{") && !uri.contains("${"))) {
    const auto producer = producers_.find(cache_key(uri, {}));
    // The step that built the URI records its sends under its own name.
    if (producer != producers_.end() && producer->second.runs_here)
      out.known = &producer->second.producer->wrapped();
    const auto known = endpoints_.find(cache_key(uri, {}));
    if (known != endpoints_.end()) endpoint = known->second.endpoint.get();
  }
  if (out.known) {
    observe(out, *endpoint, uri);
    return out;
  }
  if (!endpoint) {
    Result<std::unique_ptr<Endpoint>> own = dynamic_endpoint(uri, author);
    if (!own) return std::move(own.error());
    out.endpoint = std::move(*own);
    endpoint = out.endpoint.get();
  }
  out.uri = endpoint->uri();
  Result<std::unique_ptr<Producer>> made = endpoint->make_producer();
  if (!made) return std::move(made.error());
  out.producer = std::move(*made);
  observe(out, *endpoint, uri);
  return out;
}

// The server of a computed target can be checked if only the path has data of the message.
void EndpointTable::add_computed_check(const OptionText& uri,
                                       const std::vector<OptionText>& parameters) {
  Checkup* const checkup = Checkup::of(context_);
  if (!checkup) return;
  Diagnostics ignored;
  const EngineContext::Visit visit(context_, {.diagnostics = &ignored});
  const std::string sample = with_sample_data(
      resolve_placeholders(uri.text, context_.properties(), {}, ignored).value_or(""),
      kComputedName);
  const auto computed = [](const OptionText& one) { return one.text.contains("${"); };
  // The query of a URL names no server.
  const bool in_options = std::ranges::any_of(parameters, computed) ||
                          (!sample.starts_with("http") &&
                           sample.find(kComputedName, sample.find('?')) != std::string::npos);
  std::unique_ptr<Endpoint> made =
      in_options ? nullptr : make_endpoint(sample, parameters, uri.where);
  if (!made) return checkup->add_skipped(uri.text, "the message chooses the target");
  const bool fixed = !sample.contains(kComputedName);
  checkup->add(*made, fixed ? EndpointUse::target : EndpointUse::computed, uri.where);
}

// `toD: nats:${header.queue}` would fail at the first message.
void EndpointTable::check_dynamic_scheme(const StepSpec& spec) {
  const OptionText* const uri = spec.find("uri");
  const StepTraits traits = traits_of(spec, context_.registry());
  if (uri && traits.only_sends && traits.computes_uri && !stubbed(split_uri(uri->text).scheme))
    check_computed_send(split_uri(uri->text).scheme,
                        written_policy(*uri, spec.parameters, context_.properties()), uri->where,
                        context_);
  if (uri && traits.only_sends && traits.computes_uri) add_computed_check(*uri, spec.parameters);
  if (uri && traits.computes_uri) warn_of_unknown_options(*uri, spec.parameters);
  if (!uri || !uri->text.contains("${")) return;
  const std::string scheme = split_uri(uri->text).scheme;
  if (scheme.find_first_of("{$") != std::string::npos) return;
  warn_of_stub(scheme, uri->where);
  if (context_.registry().component(scheme) || stubbed(scheme)) return;
  catalog::Report report = catalog::unknown(context_.registry(), catalog::Kind::component, scheme);
  context_.diagnostics().warning(report.code, uri->where, report.what, report.hint);
}

void EndpointTable::verify() {
  // A file with other errors may lack routes that could not be built: no false alarms then.
  if (context_.diagnostics().has_errors()) return;
  for (const auto& [key, entry] : endpoints_) {
    if (!entry.endpoint) continue;
    const Result<void> fine = entry.endpoint->verify();
    if (fine) continue;
    Trial trial(context_.registry(), context_.diagnostics());
    context_.diagnostics().error("E0407", entry.where, fine.error());
    trial.excuse(StandIn::failure);
  }
}

}  // namespace drom
