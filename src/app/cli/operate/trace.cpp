// `drom trace`: where a message is, and what happened to it.
#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"

namespace drom::cli::operate {
namespace {

void print_moments(const std::vector<Answer>& moments) {
  const std::string service = moments.front()["service"].text();
  const bool one_service = std::ranges::all_of(
      moments, [&](const Answer& moment) { return moment["service"].text() == service; });
  Table rows{{"TIME", "SERVICE", "ROUTE", "WHAT", "TOOK", "OUTCOME"}};
  for (const Answer& moment : moments) {
    const std::string level = moment["level"].text();
    const std::string lead = level == "route" ? "from " : level == "send" ? "  to " : "  ";
    std::string what = lead + moment["what"].text();
    if (level == "step") what += " (" + moment["step"].text() + ")";
    std::string outcome = moment["outcome"].text();
    if (moment["attempt"].number() > 1) outcome += ", attempt " + moment["attempt"].text();
    if (!moment["error"].text().empty()) outcome += ": " + moment["error"].text();
    rows.push_back({time_text(moment["at"].number()), one_service ? "" : moment["service"].text(),
                    moment["route"].text(), what, took_text(moment["seconds"].real()), outcome});
  }
  print_columns(std::move(rows));
}

void print_timeline(const Answer& timeline, int64_t now_ms, bool bodies) {
  for (const Answer& detail : timeline["stored"].items()) {
    say("");
    detail["item"]["phase"].text() == "done" ? print_outline(detail) : print_detail(detail, now_ms);
  }
  const std::vector<Answer> moments = timeline["moments"].items();
  if (!moments.empty()) {
    say("");
    print_moments(moments);
  }
  for (const Answer& moment : moments)
    if (bodies && !moment["message"].missing())
      print_message(time_text(moment["at"].number()) + " " + moment["what"].text(),
                    moment["message"]);
  if (timeline["capped"].flag()) say("note: there may be more; --from and --to narrow the search");
  for (const Answer& missing : timeline["notes"].items()) say("note: " + missing.text());
}

}  // namespace

int show_trace(Client& client, const Options& options) {
  const Result<Object> times = filter_of(client, options);
  if (!times) return fail(times.error());
  Query query{{"q", options.texts.front()}};
  for (const auto& [name, value] : *times) query[name] = value.to_text();
  if (options.failures) query["failures"] = "true";
  const Result<Answer> timeline = client.get("timeline", query);
  if (!timeline) return fail(timeline.error());
  if (options.json) {
    Object out = timeline->fields();
    out.set("source", client.title);
    print_json(std::move(out));
  } else {
    say(client.title + ": " + (*timeline)["summary"].text());
    print_timeline(*timeline, epoch_ms(client.engine().clock().wall()), options.body);
  }
  const bool unknown =
      (*timeline)["stored"].items().empty() && (*timeline)["moments"].items().empty();
  return unknown ? kNotFound : kOk;
}

}  // namespace drom::cli::operate
