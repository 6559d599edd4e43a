#include "app/cli/upgrade_hints.hpp"

#include <cstdio>

#include "dsl/yaml_reader.hpp"
#include "rt/files/text_file.hpp"
#include "spi/specs/route_template.hpp"

namespace drom::cli {
namespace {

// Each pattern lists alternatives with |, and is searched in the text of written(). `inside` is
// searched in that of the steps around.
struct ReleaseChange {
  std::string_view has, and_has, lacks, inside;
  const char* advice;
};

// Each result that differs from that of the previous release.
constexpr ReleaseChange kReleaseChanges[] = {
    {"<from>&uri=outbox:", "", "failurePolicy=", "",
     "a failed event is parked, and the later events of its key wait; failurePolicy=skip lets them pass"},
    {"<from>&uri=kafka:", "", "autoOffsetReset=", "",
     "a new group reads all that the topic has; autoOffsetReset=latest skips that"},
    {"<to>|<toD>",
     "uri=kafka:|uri=rabbitmq:|uri=amqp:|uri=nats:|uri=seda:|uri=webhook:|uri=file:|uri=sftp:|uri=smtp|uri=aws2-",
     "transacted=false", "<transacted>",
     "the send is stored in the transaction, which fails for a computed target; `outbox: none` at the data source sends from memory"},
    {"<to>&uri=seda:", "", "durable=true|waitForTaskToComplete=", "",
     "a source that keeps its messages waits for this queue; waitForTaskToComplete=Never acknowledges at once"},
    {"<onException>|<doCatch>", "java.lang.Exception|java.lang.Throwable", "", "",
     "an outage passes this handler unless it stores the message or ends with `stop`"},
    {"<aggregate>", "", "forceCompletionOnStop=|aggregationRepository=", "",
     "at a stop, an open group that no source keeps completes, or goes to the error handler"},
    {"<from>&uri=file:|<from>&uri=sftp:", "noop=true", "idempotentKey=", "",
     "a file is read again when its size or time changes"},
    {"fileExist=Append", "", "charset=", "",
     "the text of a file is appended in UTF-8; set charset for another one"},
    {"throwExceptionOnFailure=false|CamelHttpResponseBody", "", "returnHeaders=", "",
     "if an HTTP caller gets the body of a failed call, it gets its status too; set the header CamelHttpResponseCode for another one"},
    {"tenants=|tenantQuery=", "", "tenantScope=none", "",
     "a key that begins with its tenant and a slash does not get the tenant a second time"},
    {" contains | !contains |~~| regex |contains(|.matches(|<base64>|<gzipDeflater>|<zipDeflater>",
     "", "", "uri=outbox:",
     "a json or jsonb payload is only a document; set jsonPayload=text if this step needs its text"},
    {"<from>&uri=file:|<from>&uri=sftp:", "", "charset=", "",
     "a file that is not UTF-8 fails where its text is needed; set charset=windows-1252 for such files"},
    {"&include=|?include=|&exclude=|?exclude=", "uri=file:|uri=sftp:", "", "",
     "include and exclude are Java's regular expressions, in which a dot stands for a letter"},
    {"uri=json-validator:", "", "assertFormats=false", "",
     "more formats are checked, and uri, time, email and regex more strictly"},
    {"lowercase(|toLowerCase", "", "", "",
     "a capital sigma at the end of a word becomes a final one"},
};

// "<to>&uri=sql:...&pattern=InOnly"
std::string written(const StepSpec& step) {
  std::string out = "<" + step.name + ">";
  for (const auto* const options : {&step.options, &step.parameters})
    for (const OptionText& one : *options)
      out += "&" + one.name + "=" +
             (one.is_expression ? one.expression.language + ":" + one.expression.text : one.text);
  return out;
}

bool has_any(std::string_view text, std::string_view pattern) {
  const size_t bar = pattern.find('|');
  return text.contains(pattern.substr(0, bar)) ||
         (bar != std::string_view::npos && has_any(text, pattern.substr(bar + 1)));
}

void print_hints(const StepSpec& step, const std::string& outer) {
  const std::string text = written(step);
  for (const ReleaseChange& one : kReleaseChanges)
    if (has_any(text, one.has) && has_any(text, one.and_has) &&
        (one.lacks.empty() || !has_any(text, one.lacks)) && has_any(outer, one.inside))
      std::printf("%s: %s: %s\n", step.where.text().c_str(), step.name.c_str(), one.advice);
  std::string around = outer + text;
  for (const auto* const children : {&step.clauses, &step.steps})
    for (const StepSpec& child : *children) {
      print_hints(child, around);
      if (child.name == "transacted" && !child.has_steps) around += "<transacted>";
    }
}

// `owner` is a route, a route configuration or a context.
template <class Owner>
void print_handler_hints(const Owner& owner) {
  for (const auto* const handlers : {&owner.on_exceptions, &owner.arounds})
    for (const StepSpec& handler : *handlers) print_hints(handler, "");
}

}  // namespace

void print_upgrade_hints(const std::vector<std::string>& files, const Registry& registry) {
  ContextSpec spec;
  Diagnostics reported;
  for (const std::string& file : files)
    read_yaml(file::read_text(file).value_or(""), file, registry, spec, reported);
  for (const auto& one : spec.templates) spec.routes.push_back(one->route);
  for (RouteSpec& route : spec.routes) {
    route.from.steps = std::move(route.steps);
    print_hints(route.from, "");
    print_handler_hints(route);
  }
  for (const StepSpec& rest : spec.rests) print_hints(rest, "");
  for (const RouteConfigurationSpec& one : spec.configurations) print_handler_hints(one);
  print_handler_hints(spec);
}

}  // namespace drom::cli
