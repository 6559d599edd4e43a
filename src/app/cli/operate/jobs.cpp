#include "app/cli/operate/jobs.hpp"

#include <pwd.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdio>
#include <iostream>

#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "outbox/relay/tenants/tenants.hpp"
#include "rt/environment.hpp"

namespace drom::cli::operate {
namespace {

constexpr size_t kPlannedJobsMax = 8;  // a process cancels the oldest for a further one
constexpr size_t kIdsPerOrderMax = 10'000;
constexpr int kRoundsMax = 100;  // of one order; retried items can fail and match again

std::string os_user() {
  const passwd* const user = ::getpwuid(::geteuid());
  return user ? user->pw_name : "uid " + std::to_string(::geteuid());
}

// Notices the first SIGINT or SIGTERM while it exists. A second one ends the process.
class Interruption {
 public:
  Interruption() {
    signals_.async_wait([this](boost::system::error_code error, int) {
      happened_ = !error;
      std::ignore = signals_.clear(error);
    });
  }
  bool happened() {
    io_.poll();
    return happened_;
  }

 private:
  boost::asio::io_context io_;
  boost::asio::signal_set signals_{io_, SIGINT, SIGTERM};
  bool happened_ = false;
};

class Jobs {
 public:
  Jobs(Client& client, const Options& options, const Change& change)
      : client_(client), options_(options), change_(change) {}

  int run() {
    const int code = plan_and_act();
    for (Answer& job : jobs_) {
      if (options_.json) print_json(job.value());
      // Otherwise somebody could start it later.
      if (job["state"].text() == "planned") (void)order("jobs/cancel", job);
    }
    return code;
  }

  int run_in_turn(std::vector<Answer>& ended) {
    for (const Object& wanted : change_.orders) {
      for (int round = 0; round < kRoundsMax && !interrupted(); ++round) {
        const Result<void> done = add(wanted, false);
        ended = jobs_;
        if (!done) return fail(done.error());
        if (!jobs_.back()["more"].flag()) break;
      }
    }
    return interrupted() ? kInterrupted : kOk;
  }

 private:
  Result<void> add(Object wanted, bool dry_run) {
    if (!wanted.find("action")) wanted.set("action", change_.action);
    wanted.set("dryRun", dry_run);
    const auto retention = parse_age("--inbox-retention", options_.inbox_retention);
    if (!retention) return retention.error();
    if (*retention) wanted.set("inboxRetention", int64_t{(*retention)->count()});
    const Result<Answer> job = client_.post("jobs", with_signature(std::move(wanted)));
    if (!job) return job.error();
    jobs_.push_back(*job);
    return follow(jobs_.back());
  }

  int plan_and_act() {
    if (const Result<void> planned = plan(); !planned) return fail(planned.error());
    if (interrupted()) return stop("interrupted", kInterrupted);
    const int64_t total = sum("total");
    if (total == 0) {
      print_remarks();
      note("nothing was changed: " + change_.nothing);
      return kNotFound;
    }
    print_plan(total);
    if (options_.dry_run) {
      print_remarks();
      return stop("this was a dry run", kOk);
    }
    if (change_.destroys && !options_.yes) {
      if (::isatty(STDIN_FILENO) == 0)
        return fail(Error(ErrorKind::config, "this deletes " + counted(total, "item") + " for good",
                          "add --yes when that is meant"));
      if (!confirmed(total)) return stop("not confirmed", kFailed);
    }
    const Result<void> acted = act();
    const int64_t changed = sum("changed");
    tell((changed == total ? "" : std::to_string(changed) + " of ") + counted(total, "item") + " " +
         change_.done + (interrupted() && changed < total ? "; the rest was cancelled" : ""));
    print_remarks();
    if (!acted) return fail(acted.error());
    if (changed < total) return interrupted() ? kInterrupted : kFailed;
    return any("more") ? kFailed : kOk;
  }

  Result<void> plan() {
    for (const Object& wanted : change_.orders) {
      if (interrupted()) break;
      if (jobs_.size() == kPlannedJobsMax)
        return Error(ErrorKind::config,
                     "this selection spans more than " + std::to_string(kPlannedJobsMax) +
                         " stores or causes",
                     "take them one by one, with --store or the id of a cause");
      if (Result<void> counted = add(wanted, true); !counted) return counted;
      if (jobs_.back()["total"].number() > 0 || !jobs_.back()["refused"].items().empty()) continue;
      (void)order("jobs/cancel", jobs_.back());
      jobs_.pop_back();
    }
    return {};
  }

  Result<void> act() {
    for (Answer& job : jobs_) {
      if (interrupted()) break;
      if (job["total"].number() == 0) continue;
      Result<void> done = order("jobs/start", job);
      if (done) done = follow(job);
      if (!done) return done;
    }
    return {};
  }

  // Until the job rests. A cancelled one still ends the chunk that it has begun.
  Result<void> follow(Answer& job) {
    bool cancelled = false;
    while (job["state"].text() == "counting" || job["state"].text() == "running") {
      if (interrupted() && !std::exchange(cancelled, true)) {
        note("cancelling");
        if (Result<void> sent = order("jobs/cancel", job); !sent) return sent;
        continue;
      }
      if (::isatty(STDERR_FILENO) != 0)
        std::fprintf(stderr, "%s: %lld of %lld\x1b[K\r", printable(job["state"].text()).c_str(),
                     static_cast<long long>(job["handled"].number()),
                     static_cast<long long>(job["total"].number()));
      client_.pause(milliseconds(200));
      if (::isatty(STDERR_FILENO) != 0) std::fputs("\x1b[K", stderr);
      const Result<Answer> now = client_.get("jobs", {{"id", job["id"].text()}});
      if (!now)
        return Error(now.error().kind, now.error().what,
                     "job " + job["id"].text() + " may go on; `drom status` shows what is left");
      job = *now;
    }
    if (job["state"].text() != "failed") return {};
    return Error(ErrorKind::rejected, job["store"].text() + ": " + job["error"].text());
  }

  Result<void> order(const char* path, Answer& job) {
    Object which;
    which.set("id", job["id"].text());
    const Result<Answer> now = client_.post(path, with_signature(std::move(which)));
    if (!now) return now.error();
    job = *now;
    return {};
  }

  Object with_signature(Object order) const {
    const std::string named =
        options_.scope == Scope::dead ? "" : environment_variable("USER").value_or("");
    order.set("actor", named.empty() ? os_user() : named);
    if (!options_.reason.empty()) order.set("reason", options_.reason);
    return order;
  }

  void print_plan(int64_t total) {
    std::map<std::string, int64_t> by_store;
    std::vector<Answer> sample;
    for (const Answer& job : jobs_) {
      if (job["total"].number() > 0) by_store[job["store"].text()] += job["total"].number();
      for (Answer& item : job["sample"].items()) sample.push_back(std::move(item));
    }
    std::string parts;
    for (const auto& [store, count] : by_store)
      parts += (parts.empty() ? "" : ", ") +
               (by_store.size() > 1 ? std::to_string(count) + " of " : "") + store;
    tell(client_.title + ": " + counted(total, "item") + change_.selection + " to " +
         change_.action + change_.target + " (" + parts + ")");
    for (const auto& [store, count] : by_store)
      if (change_.destroys && store.ends_with(outbox::kTenantStore))
        note("warning: this includes " + counted(count, "item") +
             " in the tables of all tenants (" + store +
             "); --store selects another store, or the table of one tenant");
    const bool asks = change_.destroys && !options_.yes;
    if (options_.json || sample.empty() || !(options_.dry_run || asks)) return;
    print_items(sample, epoch_ms(client_.engine().clock().wall()));
    if (std::ssize(sample) < total)
      say("and " + std::to_string(total - std::ssize(sample)) + " more");
  }

  void print_remarks() {
    for (const Answer& job : jobs_) {
      for (const Answer& refusal : job["refused"].items()) note("refused: " + refusal.text());
      if (!job["warning"].text().empty()) note("warning: " + job["warning"].text());
    }
    if (any("more"))
      note("warning: more items match than one job takes; all but the oldest stay as they are");
  }

  bool confirmed(int64_t total) {
    interruption_.reset();  // Ctrl-C ends the question at once
    std::fflush(stdout);
    std::fprintf(stderr, "Delete %s for good? [y/N] ", counted(total, "item").c_str());
    std::string reply;
    std::getline(std::cin, reply);
    interruption_.emplace();
    return iequals(reply, "y") || iequals(reply, "yes");
  }

  int stop(const std::string& why, int code) {
    tell("nothing was changed: " + why);
    return code;
  }
  // With --json, standard output has only the jobs.
  void tell(const std::string& line) const {
    options_.json ? note(line) : say(line);
    std::fflush(stdout);
  }
  bool interrupted() { return interruption_->happened(); }
  int64_t sum(const char* name) const {
    int64_t out = 0;
    for (const Answer& job : jobs_) out += job[name].number();
    return out;
  }
  bool any(const char* name) const {
    return std::ranges::any_of(jobs_, [&](const Answer& job) { return job[name].flag(); });
  }

  Client& client_;
  const Options& options_;
  const Change& change_;
  std::vector<Answer> jobs_;
  std::optional<Interruption> interruption_{std::in_place};
};

}  // namespace

std::vector<Object> orders_by_store(const std::vector<Answer>& items) {
  std::map<std::string, std::vector<List>> ids;
  for (const Answer& item : items) {
    std::vector<List>& lists = ids[item["store"].text()];
    if (lists.empty() || lists.back().size() == kIdsPerOrderMax) lists.emplace_back();
    lists.back().push_back(item["id"].value());
  }
  std::vector<Object> out;
  for (auto& [store, lists] : ids)
    for (List& list : lists) {
      out.emplace_back().set("store", store);
      out.back().set("ids", std::move(list));
    }
  return out;
}

int carry_out_quietly(Client& client, const Options& options, const Change& change,
                      std::vector<Answer>& ended) {
  return Jobs(client, options, change).run_in_turn(ended);
}

int carry_out(Client& client, const Options& options, const Change& change) {
  return Jobs(client, options, change).run();
}

}  // namespace drom::cli::operate
