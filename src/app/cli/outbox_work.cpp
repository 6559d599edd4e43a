#include "app/cli/outbox_work.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/subscribers.hpp"

namespace drom::cli {
namespace {

int wrong_call(const Error& error) {
  complain(error);
  return kUsage;
}

using operate::parse_age;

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

}  // namespace

int with_session(const OutboxOptions& options, Work work) {
  Result<OutboxTarget> target = outbox_target(options.place);
  if (!target) return wrong_call(target.error());
  int exit_code = kOk;
  const auto session = DatabaseSession::open(options.where.url, false, exit_code);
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
  sql::Dialect dialect = options.where.url.empty() ? sql::dialect_named(options.dialect)
                                                   : sql::dialect_of_place(options.where.url);
  const bool log = target->mode != outbox::Mode::claim;  // the tables of log mode
  const bool cdc = target->mode == outbox::Mode::cdc;
  if (log && options.where.url.empty()) dialect = outbox::kLogDialect;
  if (log && !sql::Syntax::of(dialect).replicates)
    return wrong_call(Error(ErrorKind::config,
                            (cdc ? "cdc" : "log") + std::string(" mode needs PostgreSQL"),
                            "name one with --url, or leave --mode out"));
  const std::string registration =
      target->subscriber.empty() ? "" : outbox::registration_sql(dialect, target->shape.table);
  if (!options.apply) {
    std::fputs(sql::Syntax::of(dialect).script_start().c_str(), stdout);
    std::fputs(outbox::init_ddl(dialect, target->shape).c_str(), stdout);
    if (!registration.empty()) std::printf("%s;\n", registration.c_str());
    if (log) std::fputs(outbox::log_ddl(target->shape.table).c_str(), stdout);
    if (cdc)
      std::fputs(outbox::cdc_ddl(target->shape.table, target->cdc.publication).c_str(), stdout);
    return kOk;
  }
  if (options.where.url.empty())
    return wrong_call(Error(ErrorKind::config, "--apply needs --url", "name the database"));
  int exit_code = kOk;
  const auto session = DatabaseSession::open(options.where.url, true, exit_code);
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

int examine(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  if (options.only_reads && !options.watch_s) session.fail_when_locked();
  return resolve(session, target) ? kOk : kFailed;
}

int purge(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  const Result<Object> filter = operate::filter_of(options, session.now());
  if (!filter) return wrong_call(filter.error());
  const std::optional<milliseconds> age = operate::age_of(*filter, "to", session.now());
  if (!options.state.empty() && options.state != "sent" && options.state != "done")
    return wrong_call(Error(ErrorKind::config,
                            "purge takes rows that are sent or dead, not " + options.state,
                            "`drom outbox discard` deletes rows that were never sent"));
  if (!resolve(session, target)) return kFailed;
  const auto result =
      session.run(outbox::purge_sent(session.database(), session.clock(), target.shape, age));
  if (!result) return wrong_call(result.error());
  operate::say(counted(result->rows, "sent row") + " deleted");
  return kOk;
}

int unsubscribe(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options) {
  if (!options.yes && ::isatty(STDIN_FILENO) != 0)
    return wrong_call(
        Error(ErrorKind::config,
              "this deletes a subscriber with the events that it has not been sent for good",
              "add --yes when that is meant"));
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
