#include "codec/json_schema/schema.hpp"

#include "codec/json_schema/compiler.hpp"

namespace drom::json_schema {
namespace {

size_t count_values(const Value& value) {
  size_t out = 1;
  if (value.is_list())
    for (const Value& item : *value.as_list()) out += count_values(item);
  if (value.is_object())
    for (const auto& entry : *value.as_object()) out += count_values(entry.second);
  return out;
}

}  // namespace

Result<Schema> Schema::load(const std::filesystem::path& file,
                            std::optional<bool> asserts_formats) {
  Compiler compiler(asserts_formats);
  if (const Result<void> done = compiler.compile(file); !done) return done.error();
  Schema out;
  out.compiled_ = compiler.out;
  return out;
}

Result<Schema> Schema::of(const Value& document, const Object& references) {
  Compiler compiler(false);
  if (const Result<void> done = compiler.compile(document, references); !done) return done.error();
  Schema out;
  out.compiled_ = compiler.out;
  return out;
}

bool Schema::skips_formats() const { return compiled_->skips_formats; }

const std::map<std::string, std::string>& Schema::ignored() const { return compiled_->ignored; }

Result<void> Schema::validate(const Value& value) const {
  // Recursive alternatives can take exponential time; other schemas stay far below this.
  Run run{.tracks_seen = compiled_->tracks_seen,
          .steps_left = 100'000 + 4 * compiled_->nodes.size() * count_values(value)};
  run.apply(compiled_->nodes.front(), value);
  if (!run.walk.ok()) return run.walk.result({}).error();
  return run.findings.result("the JSON does not match the schema");
}

bool Run::apply(const Node& node, const Value& value, Seen* seen) {
  constexpr size_t kNestingMax = 500;
  if (steps_left == 0 || depth == kNestingMax)
    walk.fail("the schema needs too many steps", "look for a $ref that leads back to itself");
  if (!walk.ok()) return false;
  --steps_left;
  ++depth;
  Seen own;
  if (tracks_seen && value.is_list()) own.resize(value.as_list()->size());
  if (tracks_seen && value.is_object()) own.resize(value.as_object()->size());
  bool valid = true;
  for (const Check& check : node)
    if ((valid || wants_more()) && !check(value, *this, own)) valid = false;
  for (size_t i = 0; valid && seen && i < own.size(); ++i)
    if (own[i]) (*seen)[i] = true;
  --depth;
  return valid;
}

bool Run::test(const Node& node, const Value& value, Seen* seen) {
  const bool outer = std::exchange(quiet, true);
  const bool valid = apply(node, value, seen);
  quiet = outer;
  return valid;
}

bool Run::matches(const expr::Regex& pattern, std::string_view text) {
  if (!walk.ok()) return false;
  const Result<bool> found = pattern.found_in(text);
  if (!found) walk.fail(found.error().what);
  return found && *found;
}

bool Run::reject(const std::string& what) {
  if (wants_more()) findings.add(walk.path() + ": " + what);
  return false;
}

}  // namespace drom::json_schema
