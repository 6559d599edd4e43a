#include "eip/send/dynamic_send.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "eip/send/java_options.hpp"
#include "eip/send/target_runs.hpp"
#include "expr/guess.hpp"
#include "model/header_nature.hpp"
#include "observe/counters.hpp"
#include "observe/timed_producer.hpp"
#include "rt/gate.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/background_work.hpp"
#include "spi/only_send.hpp"
#include "spi/placement.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "spi/test_doubles.hpp"
#include "spi/trace/trail.hpp"
#include "sql/batch_block.hpp"

namespace drom {
namespace {

// The header that a secret was looked up into must not be sent, here or by a later step. A short
// secret can be in other headers by chance, so the expression must name the header.
void keep_at_home(const UriTemplate::Notes::Secret& secret, Headers& headers) {
  constexpr size_t kUnmistakable = 12;
  headers.set_origin_if(HeaderOrigin::parameter, [&](const Headers::Entry& header) {
    const bool named = ascii_lower(secret.expression).contains(ascii_lower(header.first));
    return (named || (secret.value.size() >= kUnmistakable &&
                      nature_of(header.first) != HeaderNature::credential)) &&
           header.second.to_text().contains(secret.value);
  });
}

// How the sends of a computed URI can overlap.
enum class Overlap : uint8_t { none, in_order, by_target };

// For a target that cannot take several messages after all: it gets as many as the source allows.
class SendsInTurn final : public ForwardingProducer {
 public:
  SendsInTurn(ProducerLease inner, std::shared_ptr<Gate> permits, const SendOptions& options)
      : ForwardingProducer(std::move(inner)), permits_(std::move(permits)), options_(options) {}

  async<> run(Batch& batch, Scope& scope) override {
    const Gate::Permit permit = co_await permits_->acquire();
    for (Exchange& exchange : batch) co_await send(exchange, *inner_, options_, scope, inner_);
  }

 private:
  std::shared_ptr<Gate> permits_;
  const SendOptions& options_;
};

class DynamicSend final : public AsyncProcessor {
 public:
  struct Options {
    UriTemplate uri;
    std::vector<std::string> allowed;  // empty: the scheme is written in the template
    bool ignore_invalid = false;
    SendOptions send;
    Overlap overlap = Overlap::none;
    bool in_batch_block = false;
    milliseconds written_timeout{0};
  };
  DynamicSend(Options options, std::shared_ptr<ProducerCache> producers, BuildContext& context)
      : options_(std::move(options)),
        producers_(std::move(producers)),
        meter_(SendMeter::of(context, options_.uri.text())),
        route_(RouteGraph::current(context)),
        only_send_(OnlySend::of(context, route_.id)),
        tasks_(BackgroundWork::of(context).tasks),
        turns_(std::make_shared<Gate>(context.clock())) {
    meter_.written_timeout = options_.written_timeout;
  }

  bool pipelines() const override { return options_.overlap != Overlap::none; }
  bool takes_batches() const override { return options_.in_batch_block; }

  async<> run(Batch& batch, Scope& scope) override {
    if (!pipelines() || route_.concurrency == 0) return send_each(batch, scope);
    return is_late(batch.front()) ? resume(batch, scope) : send_at_once(batch, scope);
  }

 private:
  struct Run {
    std::string uri;
    std::vector<size_t> positions = {};
  };

  async<> send_each(Batch& batch, Scope& scope) {
    for (Exchange& exchange : batch) {
      const std::optional<std::string> uri = uri_for(exchange, scope);
      if (!uri) continue;
      const Result<ProducerLease> producer = co_await producers_->get(*uri);
      if (!addresses(exchange, *uri, producer)) continue;
      const ProducerLease timed = std::make_shared<TimedProducer>(*producer, meter_);
      if (options_.in_batch_block && exchange.unit && exchange.unit->batch_max > 1 &&
          !may_wait(*timed, options_.send)) {
        exchange.fail(Error(
            ErrorKind::config, "this send does not wait for the commit, so a batch could repeat it",
            "remove `batch` from the block, or `transacted=false` from the endpoint"));
        continue;
      }
      co_await send(exchange, *timed, options_.send, scope, timed);
    }
  }

  std::vector<Run> runs_of(Batch& batch, const Scope& scope) {
    std::vector<Run> out;
    std::unordered_map<std::string, size_t> known;
    for (size_t i = 0; i < batch.size(); ++i) {
      std::optional<std::string> uri = uri_for(batch[i], scope);
      if (!uri) continue;
      size_t at = out.size();
      if (!out.empty() && out.back().uri == *uri)
        --at;
      else if (options_.overlap == Overlap::by_target)
        at = known.try_emplace(*uri, at).first->second;
      if (at == out.size()) out.push_back({std::move(*uri)});
      out[at].positions.push_back(i);
    }
    return out;
  }

  async<> send_at_once(Batch& batch, Scope& scope) {
    const auto all = std::make_shared<TargetRuns>(batch, scope);
    const std::vector<Run> runs = runs_of(batch, scope);
    // A later batch must not overtake this one while it opens a target.
    Gate::Permit turn = co_await turns_->acquire();
    for (const Run& run : runs) {
      const Result<ProducerLease> producer = co_await producers_->get(run.uri);
      for (const size_t at : run.positions) addresses(batch[at], run.uri, producer);
      if (!producer) continue;
      if (!std::exchange(has_sent_, true))
        only_send_.takes_message_ids = (*producer)->traits().takes_message_ids;
      ProducerLease timed = std::make_shared<TimedProducer>(*producer, meter_);
      if (timed->pipelines() && !timed->takes_batches()) {
        if (options_.overlap == Overlap::in_order) attach(batch[run.positions.front()], in_order_);
        all->start(std::move(timed), run.positions, batch, tasks_);
        continue;
      }
      if (!permits_) permits_ = std::make_shared<Gate>(scope.clock, route_.concurrency);
      const auto single = std::make_shared<SendsInTurn>(std::move(timed), permits_, options_.send);
      for (const size_t at : run.positions) all->start(single, {at}, batch, tasks_);
    }
    turn.release();
    co_await all->finish(batch);
    warn_of_overtaking(batch, scope);
  }

  async<> resume(Batch& batch, Scope& scope) {
    co_await TargetRuns::resume(batch);
    warn_of_overtaking(batch, scope);
  }

  // The author of a route with one consumer can expect one send after the other.
  void warn_of_overtaking(const Batch& batch, const Scope& scope) {
    const auto falls_behind = [](const Exchange& one) {
      return one.failed() && one.key.empty() && one.ordered_by().empty();
    };
    if (route_.concurrency > 1 || told_of_order_ || std::ranges::none_of(batch, falls_behind))
      return;
    told_of_order_ = true;
    scope.log.warn(scope.route,
                   "a message without a key has failed at toD, and later ones can overtake it "
                   "(if their order matters, write `pattern: InOnly` at the step)");
  }

  // Empty if the exchange has failed.
  std::optional<std::string> uri_for(Exchange& exchange, const Scope& scope) {
    UriTemplate::Notes notes;
    Result<std::string> uri = options_.uri.fill(exchange, scope.eval(), &notes);
    if (uri.ok() && !options_.allowed.empty()) uri = checked(std::move(*uri));
    if (!uri) {
      exchange.fail(std::move(uri.error()));
      return std::nullopt;
    }
    for (const UriTemplate::Notes::Secret& secret : notes.secrets) {
      if (secret.value.empty()) {
        exchange.fail(
            Error(ErrorKind::data,
                  "the value for '" + std::string(secret.option) +
                      "' is empty, so the message would leave without its signature or login",
                  "give it a value, or send such messages in another branch of a choice"));
        return std::nullopt;
      }
      keep_at_home(secret, exchange.message.headers);
    }
    return std::move(*uri);
  }

  // False if the exchange is not sent, because its target is invalid.
  bool addresses(Exchange& exchange, const std::string& uri,
                 const Result<ProducerLease>& producer) const {
    if (producer)
      note_target(exchange, uri);
    else if (!options_.ignore_invalid)
      exchange.fail(producer.error());
    return producer.ok();
  }

  Result<std::string> checked(std::string uri) const {
    const std::string_view scheme = scheme_of(uri);
    for (const std::string& allowed : options_.allowed)
      if (iequals(allowed, scheme)) return uri;
    return Error(
        ErrorKind::rejected,
        "the computed URI has the scheme '" + std::string(scheme) + "', which is not allowed",
        "list it in allowedSchemes if messages may choose it");
  }

  Options options_;
  std::shared_ptr<ProducerCache> producers_;
  SendMeter meter_;  // keyed by the template: computed URIs are unbounded
  const RouteGraph::Route& route_;
  OnlySend& only_send_;
  bool has_sent_ = false, told_of_order_ = false;
  TaskGroup& tasks_;
  std::shared_ptr<Gate> turns_, permits_;
  std::shared_ptr<InCallOrder> in_order_ = std::make_shared<InCallOrder>();
};

Overlap overlap_of(const UriTemplate& uri, const StepSpec& spec, const Config& config,
                   BuildContext& context) {
  const ComponentInfo* const component = context.registry().component(uri.scheme());
  if (!component || !component->pipelining || TestDoubles::of(context)) return Overlap::none;
  const std::string query = ascii_lower(written_query(config.text("uri"), spec.parameters));
  if (query.contains("resilience=")) return Overlap::none;
  const Pipelining can = component->pipelining(query);
  if (!query.contains("${") && can.separate_paths) return Overlap::by_target;
  const bool paths = !uri.fills_path() || can.ordered_paths || can.separate_paths;
  return paths && can.ordered_options ? Overlap::in_order : Overlap::none;
}

// `file:?directoryName=${...}`: the guards of a path do not see an option.
bool check_path(const UriTemplate& uri, const Location& where, BuildContext& context) {
  const ComponentInfo* const component = context.registry().component(uri.scheme());
  if (!component) return true;
  for (const OptionSpec& option : component->spec().options) {
    if (!option.path || !uri.fills_option(option.name)) continue;
    context.diagnostics().error("E0505", where,
                                "a message would write '" + option.name + "' as an option",
                                "write it behind '" + std::string(uri.scheme()) + ":'");
    return false;
  }
  return true;
}

// "scheme:path" of an endpoint that calls a route, however it is written; else empty.
std::string called_source(std::string_view uri, const std::vector<OptionText>& parameters,
                          const Registry& registry) {
  uri = uri.substr(0, uri.find('?'));
  const ComponentInfo* const component = registry.component_of(uri);
  if (!component || !component->calls_route) return {};
  std::string_view path = uri.substr(std::min(uri.find(':'), uri.size() - 1) + 1);
  if (path.starts_with("//")) path.remove_prefix(2);
  for (const OptionSpec& option : component->spec().options)
    for (const OptionText& parameter : parameters)
      if (option.path && parameter.name == option.name) path = parameter.text;
  return component->scheme + ':' + std::string(path);
}

}  // namespace

bool check_schemes(const std::vector<std::string>& schemes, const Location& where,
                   BuildContext& context) {
  for (const std::string& scheme : schemes) {
    const ComponentInfo* const component = context.registry().component(scheme);
    if (!component || !component->path_is_code) continue;
    context.diagnostics().error("E0509", where,
                                "a message would write the text of '" + scheme + "'",
                                "use `to` and give values as parameters, such as `:#${header.id}`");
    return false;
  }
  return true;
}

bool check_template(const UriTemplate& uri, const Location& where, BuildContext& context) {
  if (uri.fills_path() && !check_schemes({std::string(uri.scheme())}, where, context)) return false;
  return check_path(uri, where, context);
}

size_t cache_size_of(const Config& config) {
  const int64_t size = config.integer("cacheSize");
  return size == 0 ? ProducerCache::kSize : static_cast<size_t>(std::max<int64_t>(size, 0));
}

void add_dynamic_send_options(ConfigSpec& spec) {
  OptionSpec uri = required_option("uri", OptionType::text, "The endpoint, with ${...} filled in.");
  uri.example = "seda:${header.queue}";
  spec.options.push_back(std::move(uri));
  OptionSpec schemes =
      option("allowedSchemes", OptionType::list,
             "Schemes that a computed URI may have; required when the URI begins with ${...}.");
  schemes.example = "seda,direct";
  spec.options.push_back(std::move(schemes));
  spec.options.push_back(
      option("ignoreInvalidEndpoint", OptionType::boolean,
             "Goes on without sending when the computed URI is not a valid endpoint.", "false"));
  spec.options.push_back(
      option("cacheSize", OptionType::integer,
             "How many endpoints are kept open; the ones not used for longest are closed. 0 means "
             "1000, -1 keeps none.",
             "1000"));
  spec.options.push_back(option(
      "escapeSlashes", OptionType::boolean,
      "Whether a `/` in a value for the path of a URL is sent as %2F, so that the value cannot "
      "choose another resource.",
      "true"));
  add_component_tuning(spec);
  spec.scalar = "uri";
  spec.parameters = true;
}

bool has_computed_uri(const StepSpec& spec, const Config& config) {
  const auto computed = [](const std::string& text) { return text.contains("${"); };
  return computed(config.text("uri")) ||
         std::ranges::any_of(spec.parameters, computed, &OptionText::text);
}

std::optional<UriTemplate> guarded_uri(const StepSpec& spec, const Config& config,
                                       const std::vector<std::string>& allowed,
                                       BuildContext& context) {
  const Location where = config.where("uri");
  std::optional<UriTemplate> uri =
      UriTemplate::compile(config.text("uri"), spec.parameters, where, context);
  if (!uri) return uri;
  if (uri->scheme().empty() && allowed.empty()) {
    context.diagnostics().error(
        "E0504", where, "a message would choose the kind of endpoint",
        "write the scheme (`direct:${...}`) or list what is allowed in allowedSchemes");
    return std::nullopt;
  }
  if (!check_schemes(allowed, where, context) || !check_template(*uri, where, context))
    return std::nullopt;
  for (const std::string& scheme : allowed)
    if (const ComponentInfo* const component = context.registry().component(scheme))
      uri->allow(*component);
  return uri;
}

Step make_dynamic_send(const StepSpec& spec, const Config& config, SendOptions send,
                       BuildContext& context) {
  std::optional<UriTemplate> uri =
      guarded_uri(spec, config, config.list("allowedSchemes"), context);
  if (!uri) return Step();
  note_computed_send(config.text("uri"), spec.parameters, config.where("uri"), send, context);
  Placement::of(context).sends_to(config.text("uri"), spec.parameters);
  if (config.flag("escapeSlashes")) uri->escape_slashes();
  const SendWay chosen{.chooses_server = uri->chooses_server(), .chooses_url = uri->fills_path()};
  DynamicSend::Options options{std::move(*uri), config.list("allowedSchemes"),
                               config.flag("ignoreInvalidEndpoint"), std::move(send)};
  if (options.send.plain() && !context.in_unit() && RouteGraph::current(context).position.last)
    options.overlap = overlap_of(options.uri, spec, config, context);
  const ComponentInfo* const component = context.registry().component(options.uri.scheme());
  options.in_batch_block = sql::BatchBlock::of(context).size > 1 && component &&
                           component->pipelining && options.send.pattern != ExchangePattern::in_out;
  options.written_timeout =
      written_timeout(config.text("uri"), spec.parameters, context.properties());
  auto producers =
      std::make_shared<ProducerCache>(context, UriAuthor::message, cache_size_of(config), chosen);
  RouteGraph::Call* const call = RouteGraph::last_call(context);
  if (call && !has_computed_uri(spec, config))
    call->source = called_source(config.text("uri"), spec.parameters, context.registry());
  context.on_stop(spec.name, [producers] { return producers->close(); });
  return Step(std::make_unique<DynamicSend>(std::move(options), std::move(producers), context));
}

}  // namespace drom
