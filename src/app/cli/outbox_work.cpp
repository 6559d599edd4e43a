#include "app/cli/outbox_work.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "app/cli/outbox_print.hpp"
#include "connectors/outbox/kept_headers.hpp"
#include "drom/base/json.hpp"
#include "observe/spd_log.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/subscribers.hpp"
#include "rt/environment.hpp"

namespace drom::cli {
namespace {

int wrong_call(const Error& error) {
  complain(error);
  return kUsage;
}

Result<std::optional<milliseconds>> parse_age(const char* option, const std::string& text) {
  if (text.empty()) return std::optional<milliseconds>();
  Result<milliseconds> age = parse_duration(text);
  if (age) return std::optional<milliseconds>(*age);
  return Error(ErrorKind::data, std::string(option) + ": '" + text + "' is no duration",
               "write it like 30s, 10m, 12h or 7d");
}

// Without the ids, which add_ids() looks up.
Result<outbox::Selection> selection_of(const OutboxOptions& options, const Clock& clock) {
  outbox::Selection out;
  Result<std::optional<milliseconds>> age = parse_older(options.older_than, clock);
  if (!age) return std::move(age.error());
  out.key = options.key;
  out.type = options.type;
  out.state = options.dead ? "dead" : options.state;
  out.older_than = *age;
  const std::vector<std::string>& states = outbox::states();
  if (!out.state.empty() && std::ranges::find(states, out.state) == states.end())
    return Error(ErrorKind::data, "there is no state '" + out.state + "'",
                 did_you_mean(out.state, states));
  return out;
}

// At a terminal, deleting requires --yes. Scripts need no confirmation.
bool must_confirm(const OutboxOptions& options, const char* what) {
  if (options.yes || ::isatty(STDIN_FILENO) == 0) return false;
  std::fprintf(stderr, "error: this deletes %s for good\nhint: add --yes when that is meant\n",
               what);
  return true;
}

const char* rows_word(int64_t n) { return n == 1 ? "row" : "rows"; }

// Resolves the shape against the real table. False: the error has been printed.
bool resolve(DatabaseSession& session, OutboxTarget& target) {
  Result<outbox::TableShape> shape =
      session.run(outbox::prepare_shape(session.database(), target.shape, target.sent, false));
  if (!shape) {
    complain(shape.error());
    return false;
  }
  target.shape = std::move(*shape);
  return true;
}

int show_status(DatabaseSession& session, const OutboxTarget& target,
                const OutboxOptions& options) {
  const auto result = session.run(outbox::status(session.database(), target.shape));
  if (!result) return complain(result.error());
  if (options.json)
    print_json(to_value(*result));
  else
    print_status(*result);
  std::fflush(stdout);
  return kOk;
}

// Subscribers keep their rows in tables of their own. Names those that have selected rows in one of
// `states`; `effect` says what the command does with that option.
void point_to_subscribers(DatabaseSession& session, const outbox::TableShape& shape,
                          outbox::Selection selection, const std::vector<std::string>& states,
                          const char* effect) {
  if (shape.foreign()) return;
  std::fflush(stdout);
  const auto names = session.run(outbox::subscribers(session.database(), shape.table));
  if (!names) return;  // an error only costs the hint
  const std::vector<std::string> wanted =
      selection.state.empty() ? states : std::vector{selection.state};
  for (const std::string& name : *names) {
    const outbox::TableShape queue = outbox::own_shape(outbox::subscriber_table(shape.table, name));
    const bool has_rows = std::ranges::any_of(wanted, [&](const std::string& state) {
      selection.state = state;
      const auto rows = session.run(outbox::list(session.database(), queue, selection, 1));
      return rows && !rows->empty();
    });
    if (has_rows)
      std::fprintf(stderr, "hint: --subscriber %s %s\n", escape_controls(name).c_str(), effect);
  }
}

// A number is a row id. Any other text is an event id, and stands for the rows that have it.
// Returns the exit code; an error has been printed.
int add_ids(DatabaseSession& session, const OutboxTarget& target, const OutboxOptions& options,
            outbox::Selection& selection) {
  constexpr int64_t kRowsOfEventMax = 1000;
  for (const std::string& text : options.ids) {
    if (const std::optional<int64_t> id = Value(text).to_int()) {
      selection.ids.push_back(*id);
      continue;
    }
    outbox::Selection event;
    event.event_id = text;
    Result<std::vector<Object>> rows = std::vector<Object>();
    if (!text.empty())
      rows = session.run(outbox::list(session.database(), target.shape, event, kRowsOfEventMax));
    if (!rows) return complain(rows.error());
    for (const Object& row : *rows) selection.ids.push_back(row.find("id")->to_int().value_or(0));
    if (!rows->empty()) continue;
    complain(Error(
        ErrorKind::data,
        "'" + escape_controls(text) + "' is no row id, and no event id in " + target.shape.table,
        "ids are whole numbers; `drom outbox list` shows them"));
    if (!text.empty()) point_to_subscribers(session, target.shape, event, {""}, "has such a row");
    return kUsage;
  }
  return kOk;
}

outbox::Signature signature_of(const OutboxOptions& options) {
  const std::string user = environment_variable("USER").value_or("");
  return {user.empty() ? "an unknown user" : user, options.reason};
}

// Fails for a name that is no subscriber's. The usual advice for a missing table, to create it,
// would start to collect events for a misspelt name.
Result<void> require_subscriber(DatabaseSession& session, const OutboxTarget& target,
                                bool or_registered) {
  const std::string& queue = target.shape.table;
  const auto names = session.run(outbox::subscribers(session.database(), target.outbox));
  if (!names) return names.error();
  if (std::ranges::find(*names, target.subscriber) != names->end()) return {};
  if (or_registered) {
    const auto left = session.run(outbox::lease_resources(session.database(), queue));
    const auto is_its = [&](const std::string& one) {
      return one == queue || one.starts_with(queue + ":");
    };
    if (left && std::ranges::any_of(*left, is_its)) return {};
  }
  std::string known;
  for (const std::string& name : *names) known += (known.empty() ? "" : ", ") + name;
  return Error(ErrorKind::config,
               target.outbox + " has no subscriber '" + target.subscriber + "': table " + queue +
                   " does not exist",
               known.empty() ? "this user sees none; check --name and --url"
                             : "its subscribers are " + known);
}

int change(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options,
           outbox::Action action, const char* done) {
  const Result<std::optional<milliseconds>> retention =
      parse_age("--inbox-retention", options.inbox_retention);
  if (!retention) return wrong_call(retention.error());
  Result<outbox::Selection> selection = selection_of(options, session.clock());
  if (!selection) return wrong_call(selection.error());
  if (selection->empty() && options.ids.empty())
    return wrong_call(Error(ErrorKind::config, "say which rows",
                            "give ids, --key, --type, --state or --older-than"));
  if (!resolve(session, target)) return kFailed;
  if (const int code = add_ids(session, target, options, *selection); code != kOk) return code;
  const auto result = session.run(outbox::change(session.database(), session.clock(), target.shape,
                                                 action, *selection, signature_of(options)));
  if (!result) return wrong_call(result.error());
  if (options.json) {
    Object out;
    out.append("rows", result->rows);
    List refused(result->refused.begin(), result->refused.end());
    out.append("refused", std::move(refused));
    print_json(Value(std::move(out)));
  } else {
    std::printf("%lld %s %s\n", static_cast<long long>(result->rows), rows_word(result->rows),
                done);
  }
  const bool replays = action == outbox::Action::retry || action == outbox::Action::unpark;
  if (replays && session.warn_of_replay(result->ages, *retention))
    std::fputs(
        "hint: `drom outbox park` holds them back; --inbox-retention says how long your inboxes remember\n",
        stderr);
  // Each table has its own ids, so the same id elsewhere matters only if it was of no use here.
  if (selection->ids.empty() || !result->refused.empty())
    point_to_subscribers(session, target.shape, *selection, outbox::states_for(action),
                         "has such rows, which were not changed; repeat the command with it");
  for (const std::string& why : result->refused) std::fprintf(stderr, "error: %s\n", why.c_str());
  return result->refused.empty() ? kOk : kFailed;
}

}  // namespace

Result<std::optional<milliseconds>> parse_older(const std::string& text, const Clock& clock) {
  const Result<WallTime> moment = parse_iso8601(text);
  if (!moment) return parse_age("--older-than", text);
  return std::optional(std::chrono::floor<milliseconds>(clock.wall() - *moment));
}

int with_session(const OutboxOptions& options, Work work) {
  Result<OutboxTarget> target = outbox_target(options.place);
  if (!target) return wrong_call(target.error());
  int exit_code = kOk;
  const auto session = DatabaseSession::open(options.place.url, false, exit_code);
  if (!session) return exit_code;
  session->about(target->shape.table);
  if (!target->subscriber.empty()) {
    const Result<void> known = require_subscriber(*session, *target, work == &unsubscribe);
    if (!known) return complain(known.error());
  }
  return work(*session, *target, options);
}

int init(const OutboxOptions& options) {
  Result<OutboxTarget> target = outbox_target(options.place);
  if (!target) return wrong_call(target.error());
  sql::Dialect dialect = options.place.url.empty() ? sql::dialect_named(options.dialect)
                                                   : sql::dialect_of_place(options.place.url);
  const bool log = target->mode != outbox::Mode::claim;  // the tables of log mode
  const bool cdc = target->mode == outbox::Mode::cdc;
  if (log && options.place.url.empty()) dialect = outbox::kLogDialect;
  if (log && !sql::Syntax::of(dialect).replicates)
    return wrong_call(Error(ErrorKind::config,
                            (cdc ? "cdc" : "log") + std::string(" mode needs PostgreSQL"),
                            "name one with --url, or leave --mode out"));
  const std::string registration =
      target->subscriber.empty() ? "" : outbox::registration_sql(dialect, target->shape.table);
  if (!options.apply) {
    std::fputs(outbox::init_ddl(dialect, target->shape).c_str(), stdout);
    if (!registration.empty()) std::printf("%s;\n", registration.c_str());
    if (log) std::fputs(outbox::log_ddl(target->shape.table).c_str(), stdout);
    if (cdc)
      std::fputs(outbox::cdc_ddl(target->shape.table, target->cdc.publication).c_str(), stdout);
    return kOk;
  }
  if (options.place.url.empty())
    return wrong_call(Error(ErrorKind::config, "--apply needs --url", "name the database"));
  int exit_code = kOk;
  const auto session = DatabaseSession::open(options.place.url, true, exit_code);
  if (!session) return exit_code;
  const Result<void> done = session->run(outbox::init(session->database(), target->shape));
  if (!done) return complain(done.error());
  // The archive, and whether the columns of a foreign table are there.
  const Result<outbox::TableShape> shape =
      session->run(outbox::prepare_shape(session->database(), target->shape, target->sent, true));
  if (!shape) return complain(shape.error());
  if (log) {
    const Result<void> ready =
        session->run(outbox::prepare_log_tables(session->database(), target->shape.table, true));
    if (!ready) return complain(ready.error());
  }
  if (cdc) {
    Result<void> ready =
        session->run(outbox::prepare_cdc(session->database(), target->shape.table,
                                         target->cdc.publication, &target->cdc.slot, true));
    if (ready) ready = session->run(outbox::require_slot(session->database(), target->cdc.slot));
    if (!ready) return complain(ready.error());
  }
  if (!registration.empty()) {
    const Result<void> noted = session->run(session->database().script(registration));
    if (!noted) return complain(noted.error());
  }
  std::printf("%s is ready\n", target->shape.table.c_str());
  return kOk;
}

int status(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  if (!options.watch) session.fail_when_locked();
  if (!resolve(session, target)) return kFailed;
  if (!options.watch) return show_status(session, target, options);
  const bool screen = ::isatty(STDOUT_FILENO) != 0 && !options.json;
  for (int64_t shown = 1;; ++shown) {
    if (screen) std::fputs("\x1b[H\x1b[J", stdout);
    const int code = show_status(session, target, options);
    if (code != kOk || shown == options.times) return code;
    if (!screen && !options.json) std::printf("\n");
    session.sleep(milliseconds(static_cast<int64_t>(options.watch_s * 1000)));
  }
}

int list(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  session.fail_when_locked();
  Result<outbox::Selection> selection = selection_of(options, session.clock());
  if (!selection) return wrong_call(selection.error());
  if (!resolve(session, target)) return kFailed;
  if (const int code = add_ids(session, target, options, *selection); code != kOk) return code;
  auto result =
      session.run(outbox::list(session.database(), target.shape, *selection, options.limit));
  if (!result) return complain(result.error());
  if (options.json)
    for (Object& row : *result) print_json(Value(std::move(row)));
  else
    print_rows(*result, session.now());
  note_limit(result->size(), options.limit);
  point_to_subscribers(session, target.shape, *selection, {""}, "lists more rows");
  if (selection->key.empty() || !selection->state.empty() || !selection->ids.empty()) return kOk;
  selection->state = "sent";
  const auto sent = session.run(outbox::list(session.database(), target.shape, *selection, 1));
  std::fflush(stdout);
  if (sent && !sent->empty())
    std::fputs("hint: this key also has sent rows; --state sent lists them\n", stderr);
  return kOk;
}

int show(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  session.fail_when_locked();
  if (!resolve(session, target)) return kFailed;
  for (const std::string& text : options.ids) {
    outbox::Selection selection;
    const std::optional<int64_t> id = Value(text).to_int();
    if (id)
      selection.ids = {*id};
    else
      selection.event_id = text;
    auto result = session.run(outbox::show(session.database(), target.shape, selection));
    if (!result) {
      const int code = complain(result.error());
      point_to_subscribers(session, target.shape, selection, {""}, "has such a row");
      return id || result.error().kind != ErrorKind::rejected ? code : kUsage;
    }
    if (Value* const headers = result->find("headers")) hide_credentials(*headers);
    std::printf("%s\n", to_json_pretty(Value(std::move(*result))).c_str());
  }
  return kOk;
}

int retry(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  return change(session, target, options, outbox::Action::retry, "will be tried again");
}

int discard(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  if (must_confirm(options, "events that were never sent")) return kUsage;
  return change(session, target, options, outbox::Action::discard, "deleted");
}

int park(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  return change(session, target, options, outbox::Action::park, "parked");
}

int unpark(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  return change(session, target, options, outbox::Action::unpark, "will be tried again");
}

int purge(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  const Result<outbox::Selection> selection = selection_of(options, session.clock());
  if (!selection) return wrong_call(selection.error());
  const std::string state = selection->state.empty() ? "sent" : selection->state;
  if (state == "dead" && must_confirm(options, "events that were never sent")) return kUsage;
  if (!resolve(session, target)) return kFailed;
  const auto result =
      session.run(outbox::purge(session.database(), session.clock(), target.shape, state,
                                selection->older_than, signature_of(options)));
  if (!result) return wrong_call(result.error());
  std::printf("%lld %s %s deleted\n", static_cast<long long>(*result), state.c_str(),
              rows_word(*result));
  point_to_subscribers(session, target.shape, *selection, {state},
                       "has such rows, which were not deleted; repeat the command with it");
  return kOk;
}

int unsubscribe(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  if (must_confirm(options, "a subscriber with the events that it has not been sent"))
    return kUsage;
  const Result<void> done = session.run(outbox::drop_queue(session.database(), target.shape.table));
  if (!done) return complain(done.error());
  std::printf("%s gets no more events\n", options.place.subscriber.c_str());
  return kOk;
}

int verify(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  session.fail_when_locked();
  outbox::VerifyLimits limits;
  Result<std::optional<milliseconds>> age = parse_age("--max-age", options.max_age);
  if (!age) return wrong_call(age.error());
  limits.oldest = age->value_or(limits.oldest);
  Result<std::optional<milliseconds>> open =
      parse_age("--max-transaction", options.max_transaction);
  if (!open) return wrong_call(open.error());
  limits.transaction = open->value_or(limits.transaction);
  const auto result =
      session.run(outbox::verify(session.database(), target.shape, target.sent, limits));
  if (!result) return complain(result.error());
  if (options.json) {
    for (const outbox::Finding& finding : *result) print_json(to_value(finding));
  } else {
    print_findings(*result);
  }
  const bool fine = std::ranges::all_of(*result, [](const outbox::Finding& finding) {
    return finding.level == outbox::Finding::Level::ok;
  });
  return fine ? kOk : kFailed;
}

}  // namespace drom::cli
