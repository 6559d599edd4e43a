#include "doctor/doctor.hpp"

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "credentials/login.hpp"
#include "engine/engine_properties.hpp"
#include "net/http/server/server_checkup.hpp"
#include "otel/otel.hpp"
#include "rt/run_all.hpp"
#include "rt/task_failures.hpp"

namespace drom::doctor {
namespace {

constexpr size_t kSubjectMax = 70;

struct CheckRun {
  DoctorCheck check;
  Findings found = {};
  bool abandoned = false;
};

async<> run_and_ring(DoctorCheck check, Findings& out, std::shared_ptr<Alarm> done) {
  co_await check.run(out);
  done->ring();
}

async<> run_in_order(Engine& engine, std::vector<CheckRun*> runs, milliseconds limit) {
  bool failed = false;
  for (CheckRun* const run : runs) {
    if (failed) {
      run->found.skip("its server cannot be used");
      continue;
    }
    const auto found = std::make_shared<Findings>();
    const std::shared_ptr<Alarm> done = engine.clock().make_alarm();
    spawn_detached(engine.io(), "doctor", run_and_ring(run->check, *found, done), found);
    const bool ended = co_await done->wait(limit);
    run->found = *found;
    run->abandoned = !ended;
    if (!ended)
      run->found.cannot_connect(Error(
          ErrorKind::timeout, "no answer within " + to_string(limit),
          "check the host, the port, firewalls, and whether the server expects TLS; or raise --timeout"));
    failed = run->found.server_failed;
  }
}

std::vector<async<>> by_server(Engine& engine, std::vector<CheckRun>& runs, milliseconds limit) {
  std::map<std::string, std::vector<CheckRun*>> servers;
  for (size_t i = 0; i < runs.size(); ++i) {
    const std::string& server = runs[i].check.server;
    servers[server.empty() ? std::to_string(i) : server].push_back(&runs[i]);
  }
  std::vector<async<>> out;
  out.reserve(servers.size());
  for (auto& [server, own] : servers) out.push_back(run_in_order(engine, std::move(own), limit));
  return out;
}

// A server's words and a statement can have line breaks and control characters.
std::string one_line(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return replace_all(with_single_spaces(text, " "), kComputedName, "${...}");
}

bool reaches(const Findings::Address& client, const Findings::Address& server) {
  const auto number = [](const std::string& host) {
    return host == "localhost" ? "127.0.0.1" : host;
  };
  const bool any_address = server.host == "0.0.0.0" || server.host == "::";
  return client.port != 0 && client.port == server.port &&
         (number(client.host) == number(server.host) ||
          (any_address && credentials::is_this_machine(client.host)));
}

// A route can call a port that the same process opens at its start.
void excuse_own_ports(std::vector<CheckRun>& runs) {
  for (CheckRun& run : runs) {
    const auto serves = [&](const CheckRun& other) {
      return reaches(run.found.missed, other.found.listens);
    };
    if (std::ranges::none_of(runs, serves)) continue;
    run.found.problems.erase(run.found.problems.begin());
    run.found.skip("these routes open that port themselves");
  }
}

void add_own_checks(Engine& engine) {
  BuildContext& context = engine.context();
  const auto management = http::read_management_settings(context.properties());
  if (management && *management) add_check(context, http::server_check(**management, engine.log()));
  otel::add_collector_checks(context);
}

}  // namespace

Report examine(Engine& engine, Checkup& checkup, milliseconds limit) {
  add_own_checks(engine);
  std::vector<CheckRun> runs;
  for (DoctorCheck& check : checkup.take()) runs.push_back({std::move(check)});
  engine.run_now(run_all(by_server(engine, runs, limit)));
  excuse_own_ports(runs);

  const auto& properties = dynamic_cast<const EngineProperties&>(engine.context().properties());
  const auto shown = [&](const std::string& text) {
    return one_line(mask_secrets(properties.masked(properties.masked_label(text))));
  };
  Report out;
  std::set<std::string> told;  // several endpoints can lack the same thing
  for (CheckRun& run : runs) {
    out.abandoned = out.abandoned || run.abandoned;
    const std::string subject = abbreviated(shown(run.check.subject), kSubjectMax, kSubjectMax - 3);
    const auto add_lines = [&](const char* word, const std::vector<std::string>& texts) {
      for (const std::string& text : texts)
        if (std::string line = word + subject + ": " + shown(text); told.insert(line).second)
          out.passed += line + "\n";
    };
    add_lines("ok           ", run.found.good);
    add_lines("not checked  ", run.found.skipped);
    for (Diagnostic& problem : run.found.problems) {
      problem.what = shown(problem.what);
      // lint: allow(error-wording) it only avoids a repetition
      if (!problem.what.contains(subject)) problem.what.insert(0, subject + ": ");
      problem.hint = one_line(properties.masked(problem.hint));
      problem.where = run.check.where;
      if (told.insert(problem.what).second) engine.diagnostics().add(std::move(problem));
    }
  }
  return out;
}

}  // namespace drom::doctor
