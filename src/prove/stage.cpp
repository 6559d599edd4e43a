#include "prove/stage.hpp"

#include <unistd.h>

#include <filesystem>

#include "drom/rt/unit_of_work.hpp"
#include "drom/sql/database.hpp"
#include "engine/endpoint_options.hpp"
#include "model/attachment.hpp"
#include "prove/scratch_server.hpp"
#include "rt/failpoint.hpp"
#include "spi/capabilities.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"

namespace drom::prove {
namespace {

constexpr unsigned kLockWaitSeconds = 2;

// lint: allow(global) the hook of the failpoints is a plain function
Stage* the_stage = nullptr;

std::vector<Described::Option> written_options(const ComponentInfo& component, const Config& config,
                                               BuildContext& context) {
  std::vector<Described::Option> out;
  for (const auto& [name, text] : config.extra()) out.push_back({name, text, nullptr});
  for (const OptionSpec& option : component.spec().options) {
    const std::string& name = option.name;
    if (!config.given(name)) continue;
    const bool evaluated =
        option.type == OptionType::expression || option.type == OptionType::predicate;
    Described::Option& one =
        out.emplace_back(Described::Option{name, {}, nullptr, name == component.cure.id_option});
    if (evaluated)
      one.expression = config.expression(name);
    else if (option.type != OptionType::list)
      one.text = config.text(name);
    else
      for (const std::string& item : config.list(name)) one.text += item + ",";
    if (one.text.contains("${") && !config.is_data(name))
      one.expression = compile_template(one.text, config.where(name), context);
  }
  return out;
}

}  // namespace

void Stage::limit_lock_waits() { ::alarm(kLockWaitSeconds); }

void Stage::ring_sources() {
  for (const auto& [route, source] : sources) source.consumer->ring();
}

Stage::Stage(World& outside) : world(outside) {}

// One without a star wins.
std::optional<MockScript> Stage::mock_of(const std::vector<std::string>& spellings,
                                         BuildContext& context) const {
  std::optional<MockScript> out;
  for (MockScript mock : world.trial.scenario->mocks) {
    Diagnostics ignored;  // `drom test` reports a key that matches nothing
    mock.name =
        resolve_placeholders(mock.name, context.properties(), {}, ignored).value_or(mock.name);
    const bool matches = std::ranges::any_of(spellings, [&](const std::string& uri) {
      return mock.matches(uri) || uri == "mock:" + mock.name;
    });
    if (matches && (!out || out->name.contains('*'))) out = std::move(mock);
  }
  return out;
}

std::unique_ptr<Endpoint> Stage::replace(std::unique_ptr<Endpoint> real,
                                         const ComponentInfo& component, const Config& config,
                                         BuildContext& context) {
  const EndpointTraits traits = real->traits();
  const std::optional<DeliverySemantics>& declared = traits.semantics;
  const bool local = (component.stays_in_process() || component.local);
  if (world.trial.only_tests && (local || traits.only_clock)) return real;
  const Probe* const computing = Places::of(context).computing;
  const StepPlace* const computed = computing ? &computing->place : nullptr;
  const ConfigSpec spec = component.spec();
  const std::optional<MockScript> mock =
      mock_of(text_test::spellings_of(*real, component, config), context);
  if (local && !declared && !component.stands_in && !mock) {
    const bool stores = !component.stays_in_process() || traits.stored;
    if (!stores) return real;
    const std::string path = component.path_is_code ? path_option(spec) : "";
    return watched(std::move(real), path.empty() ? "" : config.text(path), computed, *this,
                   context);
  }
  MockScript script = mock.value_or(MockScript());
  if (!mock) script.name = real->uri();
  Described described{real->uri(),
                      component.scheme,
                      declared ? *declared : DeliverySemantics(),
                      component.message_id_headers,
                      {std::move(script), *real, component, config}};
  described.ticks = !declared && !spec.produces;
  described.takes_any = local;
  described.computed = computed;
  if (world.trial.scenario->probing)
    described.options = written_options(component, config, context);
  if (component.stands_in) described.semantics.channel = described.uri;
  return modelled(std::move(real), std::move(described), *this, context);
}

std::string Stage::path(const std::string& written) {
  namespace fs = std::filesystem;
  const std::string& scratch = world.trial.folder;
  if (written == ":memory:" || written.empty()) {
    world.assume("a SQLite database in memory stands for one in a file");
    return scratch + "/memory-" + std::to_string(++in_memory_);
  }
  std::error_code ignored;
  const std::string whole = fs::absolute(written, ignored).lexically_normal();
  return whole.starts_with(scratch + "/") ? whole : scratch + "/root" + whole;
}

std::optional<Result<std::string>> Stage::server(const std::string& data_source,
                                                 std::string_view kind) {
  return scratch_database(world, data_source, kind);
}

std::shared_ptr<Stage::Writes> Stage::writes_of(const void* unit) const {
  const auto found = units_.find(unit);
  return found == units_.end() ? nullptr : found->second.lock();
}

bool Stage::has_written(const UnitOfWork& unit) const { return writes_of(&unit) != nullptr; }

void Stage::write_in(UnitOfWork& unit, const StepPlace* place, std::string data_source,
                     Event write) {
  std::shared_ptr<Writes> writes = writes_of(&unit);
  if (!writes) {
    units_[&unit] = writes = std::make_shared<Writes>(Writes{place, std::move(data_source)});
    for (const StepPlace* outer = place; outer; outer = outer->parent)
      if (outer->traits.opens_unit) writes->place = outer;
    unit.on_commit([writes] {});  // so they end with the unit, and with its rollback
  }
  writes->events.push_back(std::move(write));
}

void Stage::take_failpoints() {
  the_stage = this;
  // Worker threads pass other failpoints, for which the stage reads nothing.
  failpoint_hook() = [](const char* name, const void* subject) {
    return subject && the_stage->at_failpoint(name, subject);
  };
}

bool Stage::at_failpoint(std::string_view name, const void* subject) {
  if (name.starts_with("sql.")) {
    if (world.trial.is_second) limit_lock_waits();
    const std::string& source = static_cast<const sql::Database*>(subject)->name();
    return name == "sql.away" ? world.is_away(source) : world.deadlocks(source);
  }
  if (name == "reach_out") {
    world.assume(*static_cast<const std::string*>(subject) +
                 " cannot be reached: only endpoints have models, and beans have none");
    return true;
  }
  if (name == "unproved") world.leave_untried(*static_cast<const std::string*>(subject));
  // The judge needs the record of a saga that has ended long before the test does.
  if (name == "saga.purge") return !world.trial.only_tests;
  if (name == "saga.before_call") world.pass({kBeforeStep, static_cast<const StepPlace*>(subject)});
  if (name == "saga.after_call") world.pass({kAfterStep, static_cast<const StepPlace*>(subject)});
  if (!name.starts_with("uow.")) return false;
  const std::shared_ptr<Writes> writes = writes_of(subject);
  const StepPlace* const place = writes ? writes->place : nullptr;
  if (name == "uow.before_commit") {
    world.pass(
        {.name = kBeforeCommit, .place = place, .data_source = writes ? writes->data_source : ""});
    return false;
  }
  if (writes)
    for (Event& write : std::exchange(writes->events, {})) world.record(std::move(write));
  units_.erase(subject);
  return world.pass({kAfterCommit, place}) == FaultKind::lost_answer;
}

const StepPlace* Stage::route_place(std::string_view route) const {
  for (const StepPlace& place : board->places())
    if (place.level == SpanLevel::route && place.route == route) return &place;
  return nullptr;
}

const StepPlace* Stage::place_of(std::string_view where) const {
  const StepPlace* out = nullptr;
  for (const StepPlace& place : board->places())
    if (where == place.route + "/" + place.id) out = &place;
  return out;
}

// A send from an outbox or a saga does not run under the name of its step.
const StepPlace* Stage::send_place(const std::string& uri, const Scope& scope,
                                   const StepPlace* computed) const {
  if (computed) return computed;
  const StepPlace* best = nullptr;
  int best_score = 0;
  for (const StepPlace& place : board->places()) {
    if (place.level != SpanLevel::send) continue;
    const bool same_step = place.route == scope.route && place.id == scope.step;
    const int score = (place.endpoint == uri ? 4 : 0) + (same_step ? 3 : 0) +
                      (place.id.starts_with(std::string(scope.step) + "/") ? 1 : 0);
    if (score > best_score) best = &place;
    best_score = std::max(best_score, score);
  }
  return best;
}

Letter& Stage::queue(const std::string& route, Message message, std::string key, int64_t step) {
  const bool probes = world.trial.scenario->probing && step >= 0;
  if (probes) message.headers.set("X-Drom-Prove", "a header of the sender");
  const auto source = sources.find(route);
  if (source == sources.end()) return world.queue("", std::move(message), std::move(key), step);
  const Described& from = source->second.endpoint;
  Headers& headers = message.headers;
  const auto fill = [&](const std::string& name, Value value) {
    if (!name.empty() && !headers.find(name)) headers.set(name, std::move(value));
  };
  // Other messages can lie between ours, so one clean run has other numbers.
  const int64_t number =
      std::ranges::count(world.letters, route, &Letter::route) + (world.trial.shifted ? 1000 : 0);
  for (const auto& [name, value] : from.semantics.headers) fill(name, value);
  if (step >= 0 && !from.semantics.id_header.empty() && !headers.find(from.semantics.id_header))
    world.assume("each message of " + from.uri + " has a " + from.semantics.id_header);
  fill(from.semantics.id_header, "message-" + std::to_string(number + 1));
  for (const std::string& name : from.id_headers) fill(name, number);
  if (const Value* const given = headers.find(from.semantics.key_header); given && key.empty())
    key = given->to_text();
  if (probes && key.empty() && !from.semantics.key_header.empty()) key = kMadeUpKey;
  if (!key.empty()) fill(from.semantics.key_header, key);
  if (from.semantics.keyed_calls && !headers.find("Idempotency-Key")) {
    world.assume("the caller of " + from.uri + " sends an Idempotency-Key, and repeats it");
    fill("Idempotency-Key", "request-" + std::to_string(number + 1));
  }
  Letter& letter = world.queue(route, std::move(message), std::move(key), step);
  if (source->second.consumer) source->second.consumer->ring();
  return letter;
}

void Stage::note_failure(const Letter& letter, const Error& error) {
  if (letter.state == Input::State::acknowledged) return;
  world.record({.kind = Event::Kind::failed,
                .place = index_of(place_of(error.where)),
                .number = letter.number,
                .what = error.what,
                .flag = letter.state == Input::State::given_up});
}

void Stage::note_answer(const Letter& letter, const StepPlace* place, const Exchange& ended,
                        int status) {
  if (letter.settled()) return;  // the caller has the answer of another process
  world.record({.kind = Event::Kind::answered,
                .place = index_of(place),
                .number = letter.number,
                .body = ended.failed() ? "" : ended.message.body.to_text(),
                .flag = ended.handled,
                .data = status});
}

async<> Stage::acknowledge(Letter& letter, const StepPlace* place, const Exchange* ended) {
  if (letter.settled()) co_return;  // by another process, so a broker refuses its transaction
  const Boundary boundary{kBeforeAck, place};
  co_await world.approach(boundary);
  if (world.misses_acknowledgement()) {
    letter.state = Input::State::waiting;
    co_return;
  }
  if (const auto joined = ended ? attached<JoinedSends>(*ended) : nullptr)
    for (const auto& effect : joined->effects) effect();
  world.acknowledge(letter);
  world.pass({kAfterAck, place});
}

}  // namespace drom::prove
