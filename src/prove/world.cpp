#include "prove/world.hpp"

#include <unistd.h>

#include <csignal>
#include <filesystem>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "drom/rt/unit_of_work.hpp"

namespace drom::prove {
namespace {

using Kind = Event::Kind;

constexpr milliseconds kHeadStart{250};
constexpr size_t kLettersMax = 10'000;

[[noreturn]] void die() {
  ::kill(::getpid(), SIGKILL);
  while (true) ::pause();
}

}  // namespace

std::string Fault::text() const {
  constexpr std::array kNames = {"none",   "kill",     "lost-answer", "down",          "twice",
                                 "503",    "429",      "timeout",     "database-away", "deadlock",
                                 "freeze", "midnight", "slow",        "hiccup"};
  return kNames.at(static_cast<size_t>(kind)) + (point.empty() ? "" : ":" + point);
}

const Location& location_of(const StepPlace& place) {
  const bool in_step = place.level == SpanLevel::send && place.parent;
  return in_step && place.parent->traits.only_sends ? place.parent->where : place.where;
}

Error lost_answer() { return {ErrorKind::timeout, "the answer is lost (drom prove)"}; }

Error refused_call() { return {ErrorKind::rejected, "the call is refused (drom prove)"}; }

World::World(const Trial& of) : trial(of), journal_(of.journal()) {
  for (const Event& event : read_journal(of.journal())) apply(event);
  restarted = struck_;
  if (restarted && !skips_init) record({.kind = Kind::restart});
}

void World::start_clock(ManualClock& clock, milliseconds first) {
  clock_ = &clock;
  first_ = first;
}

milliseconds World::now() const {
  if (!clock_) return last_event;
  return std::chrono::floor<milliseconds>(clock_->steady().time_since_epoch()) - first_;
}

void World::disguise(std::string& text) const {
  text = replace_all(mask(std::move(text)), trial.folder + "/test", "{{test.dir}}");
}

void World::record(Event event) {
  event.at = now();
  if (event.kind != Kind::queued && event.kind != Kind::database && event.kind != Kind::asked)
    for (std::string* const text : {&event.what, &event.target}) disguise(*text);
  if (event.kind == Kind::fact) event.body = mask_secrets(mask(event.body));
  if (event.kind == Kind::failed || event.kind == Kind::logged || event.kind == Kind::unmet ||
      event.kind == Kind::consumed)
    event.what = mask_secrets(event.what);
  journal_.append(event);
  apply(event);
}

void World::apply(const Event& event) {
  ++known_;
  last_event = event.at;
  switch (event.kind) {
    case Kind::fault: struck_ = true; break;
    case Kind::asked: first_requests.emplace(event.place, event); return;
    case Kind::untried:
    case Kind::assumed: assumed_.insert(event.what); return;
    case Kind::folder: folders.insert(event.body); return;
    case Kind::refused: ++refused_by_mock_[event.key]; return;
    case Kind::database: databases[event.key] = event.what; return;
    case Kind::sent:
    case Kind::wrote: ++effects; break;
    case Kind::restart: break;
    case Kind::start_failed: skips_init = true; return;
    case Kind::step:
      steps_done = static_cast<size_t>(event.number) + 1;
      step_ended = event.at;
      break;
    case Kind::queued: {
      Letter& letter = letters.emplace_back();
      letter.number = event.number;
      letter.item = std::to_string(event.number);
      letter.key = event.key;
      letter.route = event.target;
      const List& data = *event.data.as_list();
      letter.message.body = data[1];
      if (*data[2].as_bool()) letter.message.body = Bytes(*decode_base64(data[1].to_text()));
      for (const auto& [name, value] : *data[3].as_object())
        letter.message.headers.set(name, value);
      of_step_[*data[0].as_int()] = &letter;
      break;
    }
    case Kind::acknowledged:
      letters.at(static_cast<size_t>(event.number)).state = Input::State::acknowledged;
      break;
    case Kind::failed:
      if (!event.flag) return;
      letters.at(static_cast<size_t>(event.number)).state = Input::State::given_up;
      break;
    default: return;
  }
  last_change = event.at;
}

void World::assume(const std::string& text) {
  if (!trial.baseline && !assumed_.contains(text)) record({.kind = Kind::assumed, .what = text});
}

void World::leave_untried(const std::string& text) {
  if (!assumed_.contains(text)) record({.kind = Kind::untried, .what = text});
}

void World::give_up(std::string why) {
  if (!trial.is_second) record({.kind = Kind::trouble, .what = std::move(why)});
  ::_exit(0);
}

FaultKind World::arrive(const Boundary& boundary) {
  if (calm || struck_) return FaultKind::none;
  const StepPlace* const place = boundary.place;
  std::string name = std::string(boundary.name) + ":";
  if (const Location* const where = place ? &location_of(*place) : nullptr; where && where->file)
    name +=
        std::filesystem::path(*where->file).filename().string() + ":" + std::to_string(where->line);
  else
    name += "store";
  name += "#" + std::to_string(++occurrences_[name]);
  const bool strikes = name == trial.fault.point;
  const bool in_transaction = boundary.unit && !boundary.unit->joined(nullptr, {});
  if (strikes || !trial.baseline)
    record({.kind = strikes ? Kind::fault : Kind::point,
            .place = index_of(place),
            .number = static_cast<int64_t>(boundary.failing),
            .what = std::string(boundary.name),
            .target = boundary.target,
            .body = std::move(name),
            .key = boundary.data_source,
            .flag = in_transaction && databases.empty()});  // SQLite has one writer
  if (!strikes) return FaultKind::none;
  using enum FaultKind;
  const FaultKind kind = trial.fault.kind;
  if (kind == database_away || kind == deadlock)
    down_ = boundary.data_source;
  else if (kind == unavailable && !boundary.service.empty())
    down_ = boundary.service;
  else
    down_ = boundary.target;
  if (kind >= down && kind <= deadlock && kind != twice) down_until_ = now() + kOutage;
  return kind;
}

FaultKind World::pass(const Boundary& boundary) {
  const FaultKind fault = arrive(boundary);
  if (kills(fault)) die();
  return fault;
}

async<std::optional<Error>> World::approach(Boundary boundary) {
  const FaultKind fault = arrive(boundary);
  if (kills(fault) || fault == FaultKind::freeze) {
    co_await clock_->sleep(kHeadStart);
    record({.kind = Kind::logged});  // the time of it
    kills(fault) ? die() : freeze();
  }
  if (fault == FaultKind::slow) co_await clock_->sleep(kSlowCall);
  misses_ = fault == FaultKind::twice;
  const std::string& target = boundary.target;
  const bool is_down =
      now() < down_until_ && !down_.empty() && (down_ == target || down_ == boundary.service);
  if (!is_down && fault != FaultKind::hiccup) co_return std::nullopt;
  Error out(ErrorKind::not_connected, target + " is down (drom prove)");
  switch (trial.fault.kind) {
    case FaultKind::unavailable: out.status = 503; break;
    case FaultKind::throttled: out.status = 429; break;
    case FaultKind::timeout:
      co_await clock_->sleep(std::min(boundary.timeout, down_until_ - now()));
      out = Error(ErrorKind::timeout, target + " has not answered in time (drom prove)");
      break;
    default: break;
  }
  co_return out;
}

// The runner starts the second process, and wakes this one when that has ended.
void World::freeze() {
  ::kill(::getpid(), SIGSTOP);
  const std::vector<Event> events = read_journal(trial.journal());
  while (known_ < events.size()) apply(events[known_]);
  clock_->advance(std::max(last_event - now(), milliseconds(0)));
  thawed();
}

bool World::fails(const std::string& data_source) const {
  return !runs_own_sql && now() < down_until_ && (down_.empty() || down_ == data_source);
}

bool World::is_away(const std::string& data_source) const {
  return trial.fault.kind == FaultKind::database_away && fails(data_source);
}

bool World::deadlocks(const std::string& data_source) {
  if (trial.fault.kind != FaultKind::deadlock || !fails(data_source)) return false;
  down_until_ = {};
  return true;
}

bool World::refuses(std::string target, const std::string& call) {
  const std::optional<Probing>& probing = trial.scenario->probing;
  if (!probing) return false;
  disguise(target);
  if (target != probing->refuses) return false;
  if (std::ranges::count(probed_calls_, call) == 0) probed_calls_.push_back(call);
  return probing->call < probed_calls_.size() && probed_calls_[probing->call] == call;
}

std::optional<Error> World::refusal(const MockScript& mock, const std::string& target,
                                    const std::string& body) {
  if (mock.fail_next == 0) return std::nullopt;
  if (trial.baseline && trial.baseline->refusals) {
    std::string shown = target;
    disguise(shown);
    const auto known = trial.baseline->refusals->find({shown, valid_utf8(body)});
    if (known == trial.baseline->refusals->end() || refused_here_[known->first]++ >= known->second)
      return std::nullopt;
  } else if (refused_by_mock_[mock.name] >= mock.fail_next) {
    return std::nullopt;
  }
  record({.kind = Kind::refused, .target = target, .body = body, .key = mock.name});
  return mock.error;
}

Letter& World::queue(std::string route, Message message, std::string key, int64_t step) {
  if (letters.size() >= kLettersMax)
    give_up("the routes send each other more than " + std::to_string(kLettersMax) + " messages");
  Object headers;
  for (const auto& [name, value] : message.headers)
    headers.set(name, value.is_bytes() ? Value(value.to_text()) : value);
  const Value& body = message.body;
  record({.kind = Kind::queued,
          .number = std::ssize(letters),
          .target = std::move(route),
          .body = body.to_text(),
          .key = std::move(key),
          .flag = step >= 0,
          .data = List{step, body.is_bytes() ? Value(encode_base64(body.raw())) : body,
                       body.is_bytes(), std::move(headers)}});
  return letters.back();
}

Letter* World::letter_of_step(int64_t step) {
  const auto found = of_step_.find(step);
  return found == of_step_.end() ? nullptr : found->second;
}

void World::acknowledge(Letter& letter) {
  record({.kind = Kind::acknowledged, .number = letter.number});
}

}  // namespace drom::prove
