#include "expr/references.hpp"

#include <algorithm>

#include "expr/scan.hpp"
#include "expr/variables.hpp"
#include "generated/header_names.hpp"
#include "model/record_headers.hpp"

namespace drom::expr {
namespace {

// Inside a loop a read counts as work, because the value may be searched for each item. An object
// has an index for that.
Operand read_named(Frame& frame, NamedPlace place, std::string_view name) {
  Operand out = place == NamedPlace::variable && is_shared_variable(name)
                    ? Operand(get_variable(frame.exchange, frame.scope, name))
                    : Operand::borrow(find_named(frame.exchange, place, name));
  if (&frame != &frame.root && !out->is_object()) frame.spend(weight_of(out.get()) / 16);
  return out;
}

// Camel routes read the engine's properties as headers: `${header.CamelSplitIndex}`. Other names do
// not fall back, or a missing header would equal the property that a route checks it against.
Operand read_plain_name(Frame& frame, NamedPlace place, std::string_view name) {
  Operand out = read_named(frame, place, name);
  if (place == NamedPlace::header && out->is_null() && name.starts_with("Camel"))
    out = read_named(frame, NamedPlace::property, name);
  return out;
}

[[gnu::cold]] Result<void> report_several(Frame& frame, const Headers::Entry& entry) {
  const Headers& headers = frame.exchange.message.headers;
  const Value* latest = &entry.second;
  for (const Headers::Entry& other : headers)
    if (other.origin == HeaderOrigin::route && iequals(other.first, entry.first))
      latest = &other.second;
  if (*latest == entry.second) return {};
  return frame.guessed(
      Guess::dropped_property, "a header has several values, and the oldest is read",
      "let the sender write it once; a Kafka source with keepEnvelope reads the latest");
}

// The source of a record adds at least three headers, so small messages need no search.
bool can_have_several(const Frame& frame, NamedPlace place) {
  return place == NamedPlace::header && frame.exchange.message.headers.size() > 3;
}

// Reports a header that stands for several values.
Result<Operand> single_value(Frame& frame, Operand found) {
  const Headers& headers = frame.exchange.message.headers;
  const auto entry = std::ranges::find(headers, &found.get(),
                                       [](const Headers::Entry& one) { return &one.second; });
  if (entry != headers.end() && entry->origin == HeaderOrigin::route &&
      is_repeated_later(headers, *entry))
    if (Result<void> meant = report_several(frame, *entry); !meant) return meant.error();
  return found;
}

Reads::Names& names_in(Reads& reads, NamedPlace place) {
  if (place == NamedPlace::header) return reads.headers;
  return place == NamedPlace::property ? reads.properties : reads.variables;
}

class Body final : public Node {
 public:
  Result<Operand> evaluate(Frame& frame) const override { return Operand::borrow(&frame.body); }
  Reads reads() const override { return {.body = true}; }
  bool is_body() const override { return true; }
};

class Named final : public Node {
 public:
  Named(NamedPlace place, std::string name) : place_(place), name_(std::move(name)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    if (!can_have_several(frame, place_)) return read_plain_name(frame, place_, name_);
    return single_value(frame, read_plain_name(frame, place_, name_));
  }
  Reads reads() const override { return named_reads(place_, name_); }

 private:
  NamedPlace place_;
  std::string name_;
};

// Reads connector metadata by its Camel name: tries the name as written, then our name.
class Metadata final : public Node {
 public:
  Metadata(std::string name, std::string ours) : name_(std::move(name)), ours_(std::move(ours)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    const Value* found = find_named(frame.exchange, NamedPlace::header, name_);
    if (!found) found = find_named(frame.exchange, NamedPlace::header, ours_);
    return can_have_several(frame, NamedPlace::header) ? single_value(frame, Operand::borrow(found))
                                                       : Operand::borrow(found);
  }
  Reads reads() const override { return {.headers = {.known = {name_, ours_}}}; }

 private:
  std::string name_;
  std::string ours_;
};

// Maps a Camel header name to ours, ignoring case: CamelKafkaTopic -> kafka.topic. Empty if no
// connector owns it.
std::string metadata_name(std::string_view name) {
  for (const auto& [camel, ours] : kCamelPrefixes)
    if (iequals(name.substr(0, camel.size()), camel))
      return std::string(ours).append(name.substr(camel.size()));
  return {};
}

class ComputedName final : public Node {
 public:
  ComputedName(NamedPlace place, NodePtr name) : place_(place), name_(std::move(name)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    const Result<Operand> name = name_->evaluate(frame);
    if (!name) return name.error();
    return read_plain_name(frame, place_, name->get().to_text());
  }
  Reads reads() const override {
    if (const Value* const fixed = name_->constant()) return named_reads(place_, fixed->to_text());
    Reads out = name_->reads();
    names_in(out, place_).any = true;
    out.shared_variables |= place_ == NamedPlace::variable;
    return out;
  }

 private:
  NamedPlace place_;
  NodePtr name_;
};

class DottedName final : public Node {
 public:
  DottedName(NamedPlace place, Path path) : place_(place), path_(std::move(path)) {
    for (const PathStep& step : path_) {
      if (step.kind != PathStep::Kind::field) break;
      names_.push_back(names_.empty() ? step.name : names_.back() + "." + step.name);
    }
  }
  Result<Operand> evaluate(Frame& frame) const override {
    for (size_t used = names_.size(); used > 0; --used) {
      Operand found = read_named(frame, place_, names_[used - 1]);
      if (!found.borrowed() && found->is_null()) continue;
      return used == path_.size() && can_have_several(frame, place_)
                 ? single_value(frame, std::move(found))
                 : follow(frame, std::move(found), path_, used);
    }
    return Operand(Value());
  }
  Reads reads() const override {
    Reads out = reads_of(path_);
    for (const std::string& name : names_) out |= named_reads(place_, name);
    return out;
  }

 private:
  NamedPlace place_;
  Path path_;
  std::vector<std::string> names_;  // shortest first
};

class AllNamed final : public Node {
 public:
  explicit AllNamed(NamedPlace place) : place_(place) {}
  Result<Operand> evaluate(Frame& frame) const override {
    const Exchange& exchange = frame.exchange;
    if (place_ == NamedPlace::property) return Operand(Value(exchange.properties));
    if (place_ == NamedPlace::variable) return Operand(Value(exchange.variables));
    Object out;
    out.reserve(exchange.message.headers.size());
    for (const Headers::Entry& entry : exchange.message.headers)
      if (exchange.message.headers.find(entry.first) == &entry.second)  // else shadowed
        out.append(entry.first, entry.second);
    return Operand(Value(std::move(out)));
  }
  Reads reads() const override {
    Reads out;
    names_in(out, place_).any = true;
    return out;
  }

 private:
  NamedPlace place_;
};

// The endpoint of the latest send, which `to` notes beside the properties.
class SentTo final : public Node {
 public:
  Result<Operand> evaluate(Frame& frame) const override {
    const Exchange& exchange = frame.exchange;
    if (exchange.sent_to) return Operand(Value(*exchange.sent_to));
    return Operand::borrow(exchange.properties.find("CamelToEndpoint"));
  }
  Reads reads() const override { return named_reads(NamedPlace::property, "CamelToEndpoint"); }
};

const Error* current_error(const Exchange& exchange) {
  return exchange.error ? exchange.error.get() : exchange.caught.get();
}

Value whole_error(const Error& e) {
  return e.type.empty() ? Value(e.what) : Value(e.type + ": " + e.what);
}
Value error_message(const Error& e) { return e.what; }
// An error without a type uses the name of its kind.
Value error_type(const Error& e) {
  return e.type.empty() ? Value(to_string(e.kind)) : Value(e.type);
}
Value error_simple_type(const Error& e) {
  return e.type.empty() ? Value(to_string(e.kind)) : Value(e.type.substr(e.type.rfind('.') + 1));
}
// Our errors are not chained: the first cause is the error itself.
Value error_cause(const Error&) { return Value(); }
Value error_kind(const Error& e) { return to_string(e.kind); }
Value error_status(const Error& e) { return e.status == 0 ? Value() : Value(int{e.status}); }
Value error_place(const Error& e) { return e.where; }
Value error_hint(const Error& e) { return e.hint; }
Value error_trace(const Error& e) {
  std::string out = whole_error(e).to_text();
  if (!e.where.empty()) out += "\n\tat " + e.where;
  if (!e.hint.empty()) out += "\n\t(" + e.hint + ")";
  return out;
}

struct ErrorPart {
  std::string_view name;
  Value (*read)(const Error&);
};
constexpr ErrorPart kErrorParts[] = {
    {"", whole_error},
    {".message", error_message},
    {".type", error_type},
    {".class.name", error_type},
    {".class", error_type},
    {".class.simpleName", error_simple_type},
    {".cause", error_cause},
    {".cause.message", error_cause},
    {".localizedMessage", error_message},
    {".kind", error_kind},
    {".statusCode", error_status},
    {".getStatusCode()", error_status},
    {".httpResponseCode", error_status},
    {".getClass().getName()", error_type},
    {".getClass().getSimpleName()", error_simple_type},
    {".where", error_place},
    {".hint", error_hint},
    {".stacktrace", error_trace},
    {".stackTrace", error_trace},
    {".getMessage()", error_message},
    {".getCause()", error_cause},
    {".toString()", whole_error},
};

class Exception final : public Node {
 public:
  explicit Exception(Value (*read)(const Error&)) : read_(read) {}
  Result<Operand> evaluate(Frame& frame) const override {
    const Error* error = current_error(frame.exchange);
    return Operand(error ? read_(*error) : Value());
  }
  Reads reads() const override { return named_reads(NamedPlace::property, "CamelExceptionCaught"); }

 private:
  Value (*read_)(const Error&);
};

}  // namespace

const Value* find_named(const Exchange& exchange, NamedPlace place, std::string_view name) {
  switch (place) {
    case NamedPlace::header: return exchange.message.headers.find(name);
    case NamedPlace::property: return exchange.properties.find(name);
    case NamedPlace::variable: return exchange.variables.find(name);
  }
  return nullptr;
}

Reads named_reads(NamedPlace place, const std::string& name) {
  Reads out{.shared_variables = place == NamedPlace::variable && is_shared_variable(name)};
  names_in(out, place).known.insert(name);
  return out;
}

NodePtr make_body() { return std::make_unique<Body>(); }

NodePtr make_named(NamedPlace place, std::string name) {
  if (place != NamedPlace::variable && name == "CamelExceptionCaught") return make_exception("");
  if (place != NamedPlace::variable && name == "CamelToEndpoint") return std::make_unique<SentTo>();
  if (place == NamedPlace::header) {
    std::string ours = metadata_name(name);
    if (!ours.empty()) return std::make_unique<Metadata>(std::move(name), std::move(ours));
  }
  return std::make_unique<Named>(place, std::move(name));
}

NodePtr make_computed_name(NamedPlace place, NodePtr name) {
  return std::make_unique<ComputedName>(place, std::move(name));
}

NodePtr make_dotted_name(NamedPlace place, Path path) {
  if (path.size() == 1) return make_named(place, std::move(path[0].name));
  return std::make_unique<DottedName>(place, std::move(path));
}

NodePtr make_source(std::string_view text) {
  for (const auto& [prefix, place] :
       {std::pair<std::string_view, NamedPlace>{"header:", NamedPlace::header},
        {"exchangeProperty:", NamedPlace::property},
        {"property:", NamedPlace::property},
        {"variable:", NamedPlace::variable}})
    if (text.starts_with(prefix))
      return make_named(place, std::string(Piece{text}.sub(prefix.size()).trimmed().text));
  return text.empty() || text == "body" ? make_body()
                                        : make_named(NamedPlace::variable, std::string(text));
}

NodePtr make_all_named(NamedPlace place) { return std::make_unique<AllNamed>(place); }

NodePtr make_exception(std::string_view written) {
  std::string part(written);
  std::erase(part, '?');  // each part may be absent
  if (part == ".responseBody" || part == ".getResponseBody()")
    // lint: allow(plugin-name) Camel's ${exception.responseBody} belongs to the simple language
    return std::make_unique<Named>(NamedPlace::property, "CamelHttpResponseBody");
  for (const ErrorPart& known : kErrorParts)
    if (known.name == part) return std::make_unique<Exception>(known.read);
  return nullptr;
}

}  // namespace drom::expr
