// Idempotent Receiver: handles a message once, however often it is delivered. Use it at the start
// of whatever must not happen twice. With a SQL repository inside `transacted` it is the inbox: key
// and effect commit together, so that the effect happens exactly once. Without a transaction the
// key is leased, and stored after the effect, so a crash in between repeats the steps.
//
// A duplicate skips the block and continues after it, as in Camel. The key is computed once, before
// the block, so steps cannot change which key is confirmed or released. Keys belong to a consumer
// (eip/consumer_names.hpp), so that two consumers of one event do not treat each other's messages
// as duplicates.
//
// This is the pattern to imitate: spec (documentation, validation and schema in one), make, run.
// Event loop thread.
#include <bit>

#include "config/identifiers.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "drom/spi/idempotent_repository.hpp"
#include "eip/consumer_names.hpp"
#include "eip/steps/idempotent_consumer/message_key.hpp"
#include "eip/steps/idempotent_consumer/running_keys.hpp"
#include "expr/guess.hpp"
#include "observe/counters.hpp"
#include "rt/completions.hpp"
#include "rt/failpoint.hpp"
#include "rt/hold.hpp"
#include "spi/arrival.hpp"
#include "spi/former_key.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/outage_rule.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

constexpr std::string_view kDuplicate = "CamelDuplicateMessage";

class IdempotentConsumer final : public AsyncProcessor {
 public:
  struct Options {
    ExpressionPtr key;
    KeySuffix suffix = nullptr;
    bool eager = true;
    bool leases = true;  // false: the route accepts that a crash leaves a key without its effect
    bool skip_duplicate = true;
    bool remove_on_failure = true;
    bool completion_eager = false;
    bool streams = false;
  };
  // `skipped` counts duplicates and outlives the step.
  IdempotentConsumer(Options options, ConsumerNames& names, ConsumerName& consumer,
                     std::unique_ptr<Pipeline> children, uint64_t& skipped)
      : options_(std::move(options)),
        names_(names),
        consumer_(consumer),
        repository_(consumer.repository),
        children_(std::move(children)),
        skipped_(skipped) {}

  bool takes_streams() const override { return options_.streams && !options_.key->reads_body(); }
  bool takes_batches() const override {
    return options_.eager && options_.skip_duplicate && repository_.transactional() &&
           children_->takes_batches();
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (!consumer_.settled) {
      const Result<void> settled = co_await names_.settle(consumer_);
      if (!settled) {
        for (Exchange& exchange : batch) exchange.fail(settled.error());
        co_return;
      }
    }
    if (consumer_.name.empty())
      consumer_.name = std::string(scope.route) + "/" + std::string(scope.step);
    if (takes_batches() && shares_a_unit(batch)) co_return co_await run_together(batch, scope);
    for (Exchange& exchange : batch) co_await handle(exchange, scope);
  }

 private:
  using Watch = std::shared_ptr<const LetterWatch>;
  using FormerKeys = std::vector<std::pair<size_t, FormerKey>>;  // with the position of the message
  struct Content {
    size_t key = 0, digest = 0;
  };
  // A key that this exchange has taken.
  struct Claim {
    std::string key;
    IdempotentRepository& repository;
    Watch watch = {};
    std::shared_ptr<AckHold> hold = {};  // set if a copy of the message waits in memory
  };
  static constexpr size_t kContentsMax = 16'384;

  // The unit of work is atomic, so no key needs to be confirmed or released.
  async<> run_together(Batch& batch, Scope& scope) {
    std::vector<std::string> keys;
    FormerKeys former;
    for (Exchange& exchange : batch) {
      Result<std::string> key = key_of(exchange, scope, keys.size(), former);
      if (!key) {
        exchange.unit->mark_rollback_only();  // the others have not passed the steps inside
        for (Exchange& other : batch) other.stop();
        exchange.fail(std::move(key.error()));
        co_return;
      }
      keys.push_back(std::move(*key));
    }
    Result<std::vector<bool>> fresh = co_await claim_all(std::move(keys), former, batch);
    if (!fresh) {
      for (Exchange& exchange : batch) exchange.fail(fresh.error());
      co_return;
    }
    Batch inside;
    for (size_t i = 0; i < batch.size(); ++i) {
      if ((*fresh)[i])
        inside.push_back(std::move(batch[i]));
      else
        skip(batch[i], scope);
    }
    if (inside.empty()) co_return;
    co_await children_->run(inside, scope);
    for (size_t i = 0, next = 0; i < batch.size(); ++i)
      if ((*fresh)[i]) batch[i] = std::move(inside[next++]);
  }

  async<> handle(Exchange& exchange, Scope& scope) {
    FormerKeys former;
    const Result<std::string> key = key_of(exchange, scope, 0, former);
    if (!key) {
      exchange.fail(key.error());
      co_return;
    }
    if (failpoint("inbox.before_insert")) {
      exchange.fail(failpoint_error("inbox.before_insert"));
      co_return;
    }
    const bool leases = options_.eager && options_.leases && !exchange.unit;
    while (leases && running_.is_taken(*key, exchange)) co_await running_.await_change(scope.clock);
    const RunningKeys::Entry running = leases ? running_.enter(*key, exchange) : nullptr;
    Claim own{*key, leases ? consumer_.stored.leasing(repository_) : repository_};
    const Result<bool> fresh = co_await claim(own, former, exchange);
    if (!fresh) {
      // It is unknown whether the key is stored. Do not remove it: another delivery can own it.
      exchange.fail(fresh.error());
      co_return;
    }
    if (Result<void> same = check_content(*key, *fresh, exchange, scope); !same)
      co_return exchange.fail(std::move(same.error()));
    if (!*fresh && options_.skip_duplicate) {
      skip(exchange, scope);
      co_return;
    }
    if (!*fresh) {
      exchange.properties.set(kDuplicate, true);
      co_await run_one(*children_, exchange, scope);
      co_return;
    }
    // In a transaction, a dead letter rolls the key back.
    if (!exchange.unit) own.watch = LetterWatch::begin(exchange);
    if (failpoint("inbox.inserted_no_effect")) {
      exchange.fail(failpoint_error("inbox.inserted_no_effect"));
    } else {
      const std::shared_ptr<AckHold> hold = hold_of(exchange);
      const uint64_t joins = hold ? hold->joins() : 0;
      co_await run_one(*children_, exchange, scope);
      if (hold && hold->joins() > joins) own.hold = hold;
      if (!exchange.failed() && failpoint("inbox.effect_no_commit"))
        exchange.fail(failpoint_error("inbox.effect_no_commit"));
    }
    if (exchange.unit && failpoint_hook().load(std::memory_order_relaxed))
      exchange.unit->on_commit([] { failpoint("inbox.committed_no_ack"); });
    // In a transaction the commit decides whether the key stays. After a failed step the key is
    // released at once, before any redelivery or error handler.
    const bool ends_here = options_.completion_eager || exchange.unit || has_failed(exchange);
    if (ends_here) co_return co_await settle(std::move(own), exchange, scope.log, scope.route);
    Completions::add(exchange, [this, own, &log = scope.log, route = scope.route](Exchange& ended) {
      return settle(own, ended, log, route);
    });
  }

  // A file's source removes it after the skip, so other content under a known key is lost. The
  // duplicates of other messages often differ, as in the number of their attempt.
  Result<void> check_content(const std::string& key, bool fresh, const Exchange& exchange,
                             const Scope& scope) {
    // lint: allow(plugin-name) every source of files sets it, as ${file:length} expects
    const Value* const length = exchange.message.headers.find("CamelFileLength");
    if (!length || !options_.skip_duplicate || exchange.properties.find("CamelSplitIndex"))
      return {};
    const std::hash<std::string_view> hash;
    const Content now{hash(key), hash(length->to_text()) ^ hash(exchange.message.body.raw())};
    contents_.resize(kContentsMax);
    Content& known = contents_[now.key % kContentsMax];
    if (fresh) known = now;
    if (known.key != now.key || known.digest == now.digest) return {};
    return guessed(
        scope.eval(), {Guess::unsafe_combination, "other-content", Certainty::uncertain},
        "a file is skipped as a duplicate, but the first with its key had other content",
        "add what tells the versions apart to the key, such as ${header.CamelFileLastModified}");
  }

  // Null if no source delivers the data of the exchange again when its group fails.
  static std::shared_ptr<AckHold> hold_of(const Exchange& exchange) {
    if (std::shared_ptr<AckHold> own = attached<AckHold>(exchange)) return own;
    const std::vector<std::shared_ptr<AckHold>> taken = Completions::holds(exchange);
    return taken.empty() ? nullptr : taken.back();
  }

  // The copies of the message have left memory. If it comes again, it must not count as a duplicate.
  async<> settle_held(Claim own, bool acknowledged, uint64_t serial, Log& log,
                      std::string_view route) {
    Exchange owner;
    owner.serial = serial;
    if (!acknowledged) co_return co_await remove(own, owner, log, route);
    co_await keep(own, owner);
    if (owner.failed())
      log.warn(route, "the key of a message was not kept: " + owner.error->message());
  }

  void skip(Exchange& exchange, const Scope& scope) {
    const LogLevel level = std::has_single_bit(++logged_) ? LogLevel::info : LogLevel::debug;
    if (scope.log.enabled(level))
      log_about(exchange, scope.log)
          ->write(level, scope.route,
                  std::string(scope.step) + " skips a duplicate (" + std::to_string(logged_) +
                      " so far)");
    exchange.properties.set(kDuplicate, true);
    if (!exchange.unit) {
      ++skipped_;
      return;
    }
    // Count at commit, because a rolled-back message is skipped again.
    exchange.unit->on_commit([&skipped = skipped_] { ++skipped; });
  }

  static bool has_failed(const Exchange& exchange) { return exchange.failed() || exchange.handled; }

  async<> settle(Claim own, Exchange& exchange, Log& log, std::string_view route) {
    if (own.watch && own.watch->dead) {
      if (options_.eager) co_await remove(own, exchange, log, route);
      co_return;
    }
    // A transaction commits its effects also after a route outside of it has handled an error.
    const bool commits = exchange.unit && repository_.transactional() && !exchange.failed();
    if (has_failed(exchange) && !commits) co_return co_await give_back(own, exchange, log, route);
    if (const std::shared_ptr<AckHold> hold = std::exchange(own.hold, nullptr)) {
      const auto later = [this, own, serial = exchange.serial, &log, route](bool acknowledged) {
        return settle_held(own, acknowledged, serial, log, route);
      };
      if (hold->on_settle(later)) co_return;
      if (hold->stale()) co_return co_await remove(own, exchange, log, route);
    }
    co_await keep(own, exchange);
  }

  Result<std::string> key_of(const Exchange& exchange, const Scope& scope, size_t position,
                             FormerKeys& former) const {
    Result<Value> value = options_.key->evaluate(exchange, scope.eval());
    if (!value) return std::move(value.error());
    std::string key = value->to_text();
    if (key.empty())
      return Error(ErrorKind::data, "the message has no key to recognise it by",
                   "the expression of idempotentConsumer gave nothing for it");
    if (options_.suffix) key += options_.suffix(exchange);
    if (std::optional<FormerKey> one = FormerKey::of(exchange, key))
      former.emplace_back(position, std::move(*one));
    return tenant_key(exchange, std::move(key));
  }

  // The positions of the messages that are known by their former keys.
  async<Result<std::vector<size_t>>> known_among(const FormerKeys& former, Exchange& exchange) {
    StoredKeys::Names names = consumer_.former, keys;
    names.push_back(consumer_.name);
    for (const auto& [position, one] : former) keys.push_back(one.key);
    const Result<std::vector<bool>> seen =
        co_await consumer_.stored.find(repository_, names, keys, exchange);
    if (!seen) co_return seen.error();
    std::vector<size_t> out;
    for (size_t i = 0; i < former.size(); ++i) {
      if (!(*seen)[i]) continue;
      const auto& [position, one] = former[i];
      bool owned = one.owns(nullptr);
      for (size_t name = 0; !owned && name < names.size(); ++name) {
        const Result<std::optional<WallTime>> at =
            co_await consumer_.stored.stored_at(names[name], one.key, exchange);
        if (!at) co_return at.error();
        owned = one.owns(nullptr, *at);
      }
      if (owned) out.push_back(position);
    }
    co_return out;
  }

  // True when the message is new. Eager: the key is taken before the block, so that a second
  // delivery at the same time is a duplicate already.
  async<Result<bool>> claim(const Claim& own, const FormerKeys& former, Exchange& exchange) {
    if (!former.empty()) {
      const Result<std::vector<size_t>> known = co_await known_among(former, exchange);
      if (!known) co_return known.error();
      if (!known->empty()) co_return false;
    }
    if (!consumer_.former.empty() || !options_.eager) {
      StoredKeys::Names names = consumer_.former;
      if (!options_.eager) names.push_back(consumer_.name);
      const StoredKeys::Names keys(1, own.key);
      const Result<std::vector<bool>> seen =
          co_await consumer_.stored.find(repository_, names, keys, exchange);
      if (!seen) co_return seen.error();
      if (seen->front() || !options_.eager) co_return !seen->front();
    }
    Result<bool> added = co_await own.repository.add(consumer_.name, own.key, exchange);
    co_return added;
  }

  async<Result<std::vector<bool>>> claim_all(std::vector<std::string> keys,
                                             const FormerKeys& former, Batch& batch) {
    Result<std::vector<bool>> seen = std::vector<bool>(keys.size());
    if (!consumer_.former.empty())
      seen = co_await consumer_.stored.find(repository_, consumer_.former, keys, batch.front());
    if (!seen) co_return seen;
    if (!former.empty()) {
      const Result<std::vector<size_t>> known = co_await known_among(former, batch.front());
      if (!known) co_return known.error();
      for (const size_t position : *known) (*seen)[position] = true;
    }
    Result<std::vector<bool>> added =
        co_await repository_.add_all(consumer_.name, std::move(keys), batch);
    for (size_t i = 0; added && i < added->size(); ++i)
      if ((*seen)[i]) (*added)[i] = false;
    co_return added;
  }

  async<> keep(const Claim& own, Exchange& exchange) {
    if (!options_.eager) {
      Result<bool> added = co_await own.repository.add(consumer_.name, own.key, exchange);
      if (added.ok() && !*added)
        added = Error(ErrorKind::transient, "the same message was handled twice at the same time",
                      "use eager: true");
      if (!added) {
        exchange.fail(std::move(added.error()));
        co_return;
      }
    }
    Result<void> confirmed = co_await own.repository.confirm(consumer_.name, own.key, exchange);
    if (!confirmed) exchange.fail(std::move(confirmed.error()));
  }

  // After a shutdown or an outage the message comes again, so its key goes despite removeOnFailure.
  async<> give_back(const Claim& own, Exchange& exchange, Log& log, std::string_view route) {
    if (!options_.eager) co_return;
    const bool comes_again = exchange.failed() && (exchange.error->kind == ErrorKind::cancelled ||
                                                   waits_out_outage(exchange));
    if (!options_.remove_on_failure && !comes_again) {
      const Result<void> kept = co_await own.repository.confirm(consumer_.name, own.key, exchange);
      if (!kept)
        log.warn(route, "the key of a failed message was not kept: " + kept.error().message());
      co_return;
    }
    co_await remove(own, exchange, log, route);
  }

  async<> remove(const Claim& own, Exchange& exchange, Log& log, std::string_view route) {
    const Result<void> removed = co_await own.repository.remove(consumer_.name, own.key, exchange);
    if (!removed)
      log.warn(
          route,
          "the key of a failed message could not be removed, its redelivery will be taken for a "
          "duplicate: " +
              removed.error().message());
  }

  Options options_;
  ConsumerNames& names_;
  ConsumerName& consumer_;
  IdempotentRepository& repository_;
  std::unique_ptr<Pipeline> children_;
  RunningKeys running_;
  uint64_t& skipped_;
  uint64_t logged_ = 0;            // the 1st, 2nd, 4th ... duplicate are logged as info
  std::vector<Content> contents_;  // of recent files; a key replaces the one in its slot
};

ConfigSpec idempotent_consumer_spec() {
  ConfigSpec spec;
  spec.name = "idempotentConsumer";
  spec.title = "Idempotent Consumer";
  spec.doc =
      "Runs its steps once per key, however often a message is delivered. A message whose key is "
      "known skips the steps and goes on after the block. With a SQL repository inside "
      "`transacted`, key and effect commit together: the inbox. If the message fails, the key is "
      "removed, so that a redelivery is not a duplicate. Keys belong to one step: two consumers "
      "of a message both handle it.";
  OptionSpec expression =
      required_option("expression", OptionType::expression,
                      "The key that tells messages apart; evaluated once, before the steps.");
  expression.example = "${header.messageId}";
  OptionSpec repository = required_option("idempotentRepository", OptionType::reference,
                                          "The repository (bean) that remembers the keys.");
  repository.example = "inbox";
  spec.options = {
      std::move(expression),
      std::move(repository),
      option("name", OptionType::text,
             "The consumer under which keys are kept. By default route id and step id; in a route "
             "without an id, its source and subscriber and the step id."),
      option(
          "eager", OptionType::boolean,
          "Unset, the key is reserved before the steps and stored after them, or with their "
          "transaction. True stores it first, so a crash outside a transaction loses the message. "
          "False reserves nothing, so concurrent copies both run."),
      option(
          "skipDuplicate", OptionType::boolean,
          "False runs the steps for duplicates too; they carry the property CamelDuplicateMessage.",
          "true"),
      option("removeOnFailure", OptionType::boolean,
             "Removes the key when the message fails, also when an error handler deals with it.",
             "true"),
      option(
          "completionEager", OptionType::boolean,
          "Keeps the key at the end of the block; false waits for the end of the message, so that "
          "a later step that fails removes the key as well. Inside `transacted`, or around one, "
          "the commit decides.",
          "false"),
  };
  spec.inline_expression = "expression";
  spec.steps = StepsRule::optional;
  spec.example =
      "- transacted:\n    steps:\n      - idempotentConsumer:\n          id: ship\n"
      "          header: messageId\n          idempotentRepository: inbox\n          steps:\n"
      "            - to: \"sql:insert into shipments(order_id) values (:#${header.orderId})\"\n";
  return spec;
}

Step make_idempotent_consumer(const StepSpec& spec, const Config& config, BuildContext& context) {
  IdempotentConsumer::Options options;
  options.key = identifying(config.expression("expression"), "the key");
  if (const OptionText* const key = spec.find("expression"))
    check_constant_key(*key, KeyUse::deduplicates, context.diagnostics());
  if (options.key) options.suffix = suffix_for(*options.key, config.where("expression"), context);
  options.leases = !config.has("eager");
  options.eager = options.leases || config.flag("eager");
  options.skip_duplicate = config.flag("skipDuplicate");
  options.remove_on_failure = config.flag("removeOnFailure");
  options.completion_eager = config.given("completionEager")
                                 ? config.flag("completionEager")
                                 : ends_with_commit(spec, context.registry());
  options.streams = has_streaming_split(spec, context.registry());

  const std::string_view name = bean_name(config.text("idempotentRepository"));
  auto* const repository = context.registry().find<IdempotentRepository>(name);
  if (!repository)
    context.diagnostics().error(
        "E0502", config.where("idempotentRepository"),
        "no idempotent repository '" + std::string(name) + "'",
        did_you_mean(name, context.registry().names<IdempotentRepository>()));
  if (repository && repository->transactional())
    context.joins(repository->data_source(), config.where("idempotentRepository"));
  // A key that commits with a transaction cannot wait for a group.
  RouteGraph::Route& route = RouteGraph::current(context);
  const bool commits =
      context.in_unit() || (route.is_inline && repository && repository->transactional());
  const bool outer =
      std::exchange(route.upstream.stores_keys, route.upstream.stores_keys || commits);
  const CallSites::Uncertain skipped_when_repeated(context);
  ConsumerNames& names = ConsumerNames::of(context);
  ConsumerName* const consumer =
      repository ? &names.add(*repository, route, config.text("name")) : nullptr;
  std::unique_ptr<Pipeline> children = context.build_pipeline(spec.steps);
  route.upstream.stores_keys = outer;
  if (!consumer || !children || !options.key) return Step();
  uint64_t& skipped =
      Counters::of(context).duplicates(std::string(name), std::string(context.route_id()));
  return Step(std::make_unique<IdempotentConsumer>(std::move(options), names, *consumer,
                                                   std::move(children), skipped));
}

}  // namespace

void register_idempotent_consumer_step(Registry& registry) {
  registry.add(StepInfo{"idempotentConsumer",
                        idempotent_consumer_spec,
                        make_idempotent_consumer,
                        {.takes_rest = true,
                         .has_span = true,
                         .marks_duplicates = true,
                         .store_option = "idempotentRepository",
                         .copies = true,
                         .keeps_body = true}});
}

}  // namespace drom
