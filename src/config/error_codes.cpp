#include "config/error_codes.hpp"

namespace drom {
namespace {

constexpr ErrorCode kCodes[] = {
    {"E0001", "file cannot be read",
     "There is no such file, or its permissions forbid reading it."},
    // The text of the file.
    {"E0101", "not well-formed YAML",
     "The text breaks the rules of YAML; mostly the indentation is wrong, or a text with `: ` in "
     "it lacks quotes."},
    {"E0102", "not UTF-8 text",
     "The file is UTF-16, holds bytes that are not UTF-8, NUL or control characters, or has the "
     "line ends of old Macs. Save it as plain UTF-8."},
    {"E0103", "no space in the indentation",
     "YAML is indented with plain spaces only, not with tabs or no-break spaces."},
    {"E0104", "anchor or alias",
     "`&name` and `*name` are not supported. Write the part out, or share it by a "
     "routeConfiguration or a placeholder."},
    {"E0105", "tag",
     "`!!type` and `!name` are not supported; all values are texts until an option reads them."},
    {"E0106", "name given twice", "A map holds the same name twice; one of the two would be lost."},
    {"E0107", "too large",
     "The file has more than 1 MiB, more than 100000 values, or is nested more than 100 levels "
     "deep."},
    {"E0108", "several documents",
     "A route file is one list; only resources with a `kind` can be separated by `---`."},
    {"E0109", "text that needs quotes",
     "A warning: without plain quotes around it, a text ends at ` #`, and curly quotes belong to it. In a file of properties, quotes and comments behind a value belong to it."},
    // Options and placeholders.
    {"E0201", "unknown option",
     "The step, connector or other element has no option of this name; options are "
     "case-sensitive."},
    {"E0202", "option missing", "A required option is not given, or is empty."},
    {"E0203", "wrong type",
     "The value cannot be read as what the option takes: a number, true or false, a duration "
     "(`500ms`, `5s`, `1m30s`), a size (`64KB`), a list."},
    {"E0204", "out of range",
     "The number, duration or size is below the minimum or above the maximum of the option."},
    {"E0205", "not one of the values",
     "The option takes one of a few values; upper and lower case are the same."},
    {"E0206", "option given twice",
     "The same option is given twice, such as in the URI and in `parameters`, or a step has two "
     "expressions."},
    {"E0207", "expression cannot be read",
     "The text is not a valid expression of its language; the column says where."},
    {"E0209", "placeholder without value",
     "`{{name}}` is defined neither by `-D name=value` nor in application.properties nor in the "
     "environment, and has no default."},
    {"E0210", "placeholder cannot be read",
     "`{{` without `}}`, properties that lead back to themselves, or `{{!name}}` of a property "
     "that is neither true nor false; or the provider of a vault failed."},
    {"E0211", "application.properties cannot be read",
     "The file is not UTF-8 text, or one of its lines is not a property."},
    {"E0212", "wrong property",
     "A property of the engine itself, such as `drom.management.port`, has a value that cannot be "
     "read, or a name that it does not know."},
    {"E0213", "resource cannot be read",
     "`resource:file:name` or `resource:classpath:name` in the place of an expression's text names "
     "no text file."},
    {"E0214", "year of the week",
     "A warning: `YYYY` in a date is the year that the week belongs to, which on some days of "
     "December and January differs from `yyyy`."},
    {"E0215", "looks like a misspelt option",
     "A warning: parameters that are not options of `http:` become the query of its URL, and "
     "this one is nearly the name of an option."},
    {"E0216", "JSON or XML from pieces of text",
     "A warning: a `simple` text that looks like JSON has an expression between quotes. A quote in "
     "its value ends the text there; the language `json` escapes values. XML from `simple` is not "
     "escaped either; marshal a map with `jacksonXml`."},
    {"E0217", "setting without effect",
     "A warning: a `camel.*` property that nothing reads. It is misspelt, or Dromedary lacks what it sets."},
    {"E0218", "login or TLS that would not happen",
     "A `camel.*` property asks for a login or for TLS, and nothing reads it. Running without it would be unsafe."},
    // The form of the DSL.
    {"E0301", "unknown item",
     "The top level of a route file is a list of `route`, `from`, `routeConfiguration`, "
     "`onException`, `errorHandler` and `beans`."},
    {"E0303", "known in Camel, not supported yet",
     "Camel has it, but Dromedary does not; the hint says what to use instead. "
     "[camel.md](camel.md) lists all names."},
    {"E0304", "steps beside from",
     "The old form of Camel before 3.15: `steps` belongs inside of `from`."},
    {"E0305", "route without from", "A route needs a source: `from` with `uri` and `steps`."},
    {"E0306", "wrong form",
     "A map, a list or a text is given where another of the three is expected."},
    {"E0307", "expression missing or unknown",
     "An expression is missing, there is more than one, or its language is unknown."},
    {"E0308", "wrong place",
     "The name is known but belongs elsewhere; mostly the indentation is wrong."},
    {"E0309", "no steps", "The element needs `steps`."},
    {"E0310", "not one step", "Each item of a list of steps is a map with one name, the step's."},
    {"E0311", "old spelling",
     "A warning: names with hyphens (`set-body`) are Camel's old spelling of `setBody`."},
    {"E0312", "second error handler",
     "There is one error handler for a file, a route or a routeConfiguration."},
    {"E0313", "bean name used twice",
     "Two beans of the same name: routes could not tell which is meant."},
    {"E0315", "second restConfiguration",
     "What all `rest` services share is declared once, in one of the files."},
    {"E0316", "operation without target",
     "Each operation of `rest` needs `to`, the endpoint that answers, or `steps`, not both."},
    {"E0317", "parameter that is not in the path",
     "A `param` of type path must be a {name} of the path of its operation."},
    {"E0318", "unknown key",
     "`apiProperty` and `corsHeaders` know a few keys; a key of `security` must be defined."},
    {"E0319", "specification cannot be used",
     "`openApi` names no readable OpenAPI 3 document in JSON or YAML, or one whose operations have "
     "no route that starts from `direct:` and the operationId."},
    // Errors from building the routes.
    {"E0401", "unknown component",
     "The part of the URI before the first `:` names no connector of this build and no component "
     "of Camel."},
    {"E0402", "endpoint cannot be made",
     "The options of the endpoint contradict each other, or its path is wrong."},
    {"E0403", "wrong direction",
     "The endpoint cannot be the source of a route, or cannot be sent to."},
    {"E0404", "route id used twice",
     "Route ids name routes in logs, metrics and the admin interface."},
    {"E0405", "step id used twice", "Step ids are unique within their route."},
    {"E0406", "unknown step", "There is no step of this name."},
    {"E0407", "endpoint without partner",
     "Nobody serves the name, such as a `direct:` that no route starts from."},
    {"E0408", "unknown bean type",
     "`type` names no bean type of this build and no Java class that maps to one."},
    {"E0409", "bean cannot be made",
     "The bean refused its properties, or what they name is not there."},
    {"E0411", "unknown routeConfiguration", "`routeConfigurationId` names no routeConfiguration."},
    {"E0412", "routes cannot be built for a further thread",
     "A C++ program has registered other parts for that thread than for the first."},
    {"E0413", "wrong delay pattern", "`delayPattern` is written like `5:1000;10:5000`."},
    {"E0414", "a C++ function has failed at load time",
     "A function that adds steps or fills the registry has returned an error."},
    {"E0420", "unknown kamelet or template",
     "No loaded file defines it, there is no `NAME.kamelet.yaml` nearby, and none is built in."},
    {"E0421", "kamelet cannot be expanded",
     "A kamelet is written out when the routes are loaded. It cannot use itself or be chosen by a message, and the result has a size limit."},
    // Errors reported by steps.
    {"E0430", "expression in the arguments of a program",
     "`exec` passes `args` as they are written. A message reaches the program only as its input."},
    {"E0501", "template cannot be read",
     "A text with `${...}` in it is not a valid simple expression."},
    {"E0502", "unknown reference",
     "The name is that of no registered bean, function, repository or strategy."},
    {"E0503", "step incomplete", "The step lacks a part without which it would do nothing."},
    {"E0504", "dynamic scheme",
     "The scheme of a dynamic endpoint must be written in the route, not taken from the message."},
    {"E0505", "wrong value", "The value is of the right type, but the step cannot use it."},
    {"E0506", "not for batches",
     "A step inside `transacted` with `batch` has effects outside of the transaction."},
    {"E0507", "two data sources",
     "Steps of one `transacted` block work on two data sources, which cannot commit together."},
    {"E0508", "ambiguous target",
     "Sends are kept in an outbox, and two endpoints with different options have one name."},
    {"E0509", "code from a message",
     "The path of this endpoint is code, such as SQL; `toD` would let a message write in it."},
    {"E0510", "header that steers nothing",
     "In Camel this header chooses where or how a message is sent; here the options of the "
     "endpoint do."},
    {"E0511", "option without the effect that it seems to have",
     "The option is known, but does not do here what it looks like. The warning says what does."},
    {"E0514", "a crash would lose groups in memory",
     "The source keeps its messages, but cannot wait until their groups have passed their steps."},
    {"E0515", "a stop would lose groups in memory",
     "The senders have their answers, and nothing completes or stores an open group at a stop."},
    {"E0516", "target that keeps nothing",
     "The source would forget a message that nobody may have received."},
    {"E0517", "saga in memory with compensations",
     "After a crash nothing would undo the steps that have run."},
    {"E0520", "text that looks like a parameter",
     "Everything inside the quotes of a statement is text, also `:#name`; a variable of MySQL is "
     "null until it is set."},
    {"E0550", "format is not checked",
     "From draft 2019-09 on, and without `$schema`, the keyword `format` of a JSON Schema is "
     "only an annotation."},
    {"E0551", "unknown keyword or format in a JSON Schema",
     "JSON Schema treats it as an annotation, so it rejects no message."},
    {"E0570", "redelivery around a resilience policy",
     "Each redelivery runs all attempts of the policy again, which multiplies the load on a failing target."},
    {"E0600", "keys of a login are fetched without TLS",
     "Whoever can change the answer on its way can sign tokens that the login accepts."},
    {"E0601", "short key for tokens",
     "Whoever has one token can try keys at any speed, so an HMAC key needs 32 random bytes."},
    {"E0615", "wrong OpenTelemetry setting",
     "A warning at the start. The routes run, and the variable is ignored or nothing is exported."},
    {"E0616", "the collector does not take spans or metrics",
     "A warning at run time. No message waits for the collector."},
    {"E0617", "spans were dropped",
     "A warning at run time, at most once a minute. drom_otel_spans_dropped_total counts them."},
    {"E0620", "wrong setting of the history",
     "A `drom.history.*` property has a value that it cannot have."},
    {"E0621", "the history has no data source",
     "The history is on, and there is no data source, or several and `drom.history.dataSource` names none of them."},
    {"E0630", "a process of an old release is running",
     "An error at the start. A process shares an outbox, sagas, groups or timers only with the previous release and later ones."},
    {"E0701", "a server is not reached",
     "From `drom doctor`: no connection, or no answer in time."},
    {"E0702", "a login or a right is refused",
     "From `drom doctor`: the user of a server, or of this machine, lacks a right."},
    {"E0703", "something is missing",
     "From `drom doctor`: a table, column, topic, queue or folder does not exist, a statement does not fit the database, or a worker does not start."},
    {"E0704", "a setting of a server does not fit",
     "From `drom doctor`: for example `wal_level`, a replication slot, a pooler, or a queue with other arguments."},
    {"E0705", "a certificate is not valid",
     "From `drom doctor`: it is refused or has expired; a warning 14 days before."},
    {"E0706", "clocks or time zones differ", "A warning from `drom doctor`."},
    {"E0707", "a port cannot be opened",
     "From `drom doctor`: another process has it, or this user or machine cannot have it."},
    // Guesses (expr/guess.hpp). The title is the name of the rule.
    {"E0801", "missing-part",
     "A value that is missing becomes a key, a delay, or a part of a key, URL or file name."},
    {"E0802", "no-object",
     "A field is read from a list, a number or another value that has no fields."},
    {"E0803", "mixed-kinds",
     "Values of different kinds are compared, ordered or calculated with, such as a text and a number."},
    {"E0804", "no-boolean", "A condition gives a value whose truth is not what it seems."},
    {"E0805", "unclear-time",
     "The unit or the zone of a time is guessed, or its offset is ignored."},
    {"E0806", "shadowed-value", "Two values have one name, and one of them hides the other."},
    {"E0807", "stale-header", "A status or a content type outlives the body that it describes."},
    {"E0808", "reused-credential",
     "A credential that was set for one receiver also goes to another."},
    {"E0809", "lossy-conversion", "A conversion changes or drops a part of the value."},
    {"E0810", "replaced-value", "A default replaces a value that is present, such as 0 or false."},
    {"E0811", "text-as-list", "A text with a structure, such as JSON, is cut at its commas."},
    {"E0812", "no-match",
     "A name, path or pattern finds nothing, and the step goes on with nothing."},
    {"E0813", "other-side", "An option of the source is set on a target, or the reverse."},
    {"E0814", "constant-condition",
     "A condition, or a part of it, has the same result for every message."},
    {"E0815", "constant-key",
     "A key is the same for every message, but looks as if it should be computed."},
    {"E0816", "unknown-error",
     "A handler names a kind of error or an exception that never occurs."},
    {"E0817", "unsafe-combination",
     "Each part is valid, but together they can lose, repeat or reorder messages, or weaken a secret."},
    {"E0818", "literal-text",
     "A text looks like an expression, a list or a pattern, and is taken literally."},
    {"E0819", "unlike-camel", "Camel arranges or runs these steps in another way."},
    {"E0820", "library-version", "The result depends on the version of a library, such as libjq."},
    {"E0821", "no-effect", "A step or an option does nothing where it stands."},
    {"E0822", "operator-order",
     "In `simple`, `and` does not bind more tightly than an `or` before it."},
    {"E0823", "mixed-tenants",
     "The messages of all tenants meet one key of a saga, timer, group or inbox."},
    {"E0825", "overtaking-rows",
     "Captured changes of different rows can overtake each other on their way into tables."},
    {"E0826", "changed-value", "A value that the route only copies does not arrive as it was."},
    {"E0827", "dropped-property",
     "A record goes on without its key, or without a header or property that it came with."},
};

}  // namespace

std::span<const ErrorCode> error_codes() { return kCodes; }

std::string error_codes_page() {
  std::string out =
      "# Configuration errors\n\n"
      "Messages of `drom validate` and of a start that was refused (exit code 78) carry one of "
      "these codes, which do not change. Each message names the place, shows the line and says "
      "what to change. The codes from E0801 on are [guesses](../guide/guesses.md).\n\n"
      "| Code | Title | What it means |\n|---|---|---|\n";
  for (const ErrorCode& entry : kCodes) {
    out += "| `" + std::string(entry.code) + "` | " + std::string(entry.title) + " | " +
           std::string(entry.meaning) + " |\n";
  }
  return out;
}

}  // namespace drom
