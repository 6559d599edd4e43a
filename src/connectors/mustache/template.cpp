#include "connectors/mustache/template.hpp"

#include <kainjow/mustache.hpp>
#include <utility>

#include "base/controls.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "expr/doubts.hpp"
#include "expr/guess.hpp"
#include "model/body_text.hpp"
#include "rt/files/text_file.hpp"

// NOLINTBEGIN(misc-no-recursion): the depth is that of the template, and no file includes itself
namespace drom::mustache {
namespace {

namespace library = kainjow::mustache;
using Part = library::component<std::string>;
using Tag = library::tag_type;

// Sections in sections multiply the data, so a message could fill the memory or hold the thread.
constexpr size_t kWorkMax = size_t{64} << 20;  // bytes
constexpr size_t kSectionWork = 16;

// A header can have dots in its name.
const Value* member(const Value* value, std::string_view path) {
  while (value && !path.empty()) {
    const Object* const object = value->as_object();
    if (!object) return nullptr;
    if (const Value* const whole = object->find(path)) return whole;
    value = object->find(take_field(path, '.'));
  }
  return value;
}

bool skips_section(const Value& value) {
  if (value.is_list()) return value.as_list()->empty();
  if (value.is_text() || value.is_bytes()) return value.raw().empty();
  return value.is_null() || value == Value(false);
}

// Walks the library's tree. The library's own renderer would copy all data, print nothing for
// false, and run a text of the message that has the name of a partial.
struct Rendering {
  bool exhausted() const { return out.size() + sections * kSectionWork > kWorkMax; }

  // The innermost section that has the first part of the name decides.
  Value find(std::string_view name) const {
    if (name == ".") return *scopes.back();
    for (auto scope = scopes.rbegin(); scope != scopes.rend(); ++scope) {
      if (const Value* const value = member(*scope, name)) return *value;
      if (member(*scope, name.substr(0, name.find('.')))) break;
    }
    return {};
  }

  void report(const Hazard& rule, const std::string& what, const std::string& cure) {
    if (status) status = guessed(eval, rule, what, cure);
  }

  // A body that is no JSON would make all its fields look absent.
  Value read(const std::string& name) {
    Value value = find(name);
    std::string buffer;
    const Value& body = *member(scopes.front(), "body");
    const std::string first = name.substr(0, name.find('.'));
    const bool in_body = (first == "body" && name != first) ||
                         (scopes.back()->raw() == body.raw() && !member(scopes.front(), first));
    if (value.is_null() && in_body && !body.raw().empty() && status) {
      const Result<std::string_view> text = text_to_parse(body, buffer);
      if (!text) status = text.error();
      report(Guess::no_object,
             "'" + name + "' in the template reads a field of a body that is no JSON",
             "unmarshal the body first, which also names a fault in it");
    }
    return value;
  }

  // A missing field is no guess, but a name that no message can have is.
  std::string text_of(const std::string& name) {
    const Value value = read(name);
    const auto needs_escape = [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; };
    if (in_json_string && std::ranges::any_of(value.letters(), needs_escape))
      report(
          expr::kUnescaped,
          "'" + name + "' has a quote, a backslash or a line break, which is not escaped for JSON",
          "build JSON with `setBody` and `json:` in place of a template");
    if (std::string buffer; needs_decoding(value)) {
      const Result<std::string_view> text = text_to_parse(value, buffer);
      if (!text && status) status = text.error();
      return text ? std::string(*text) : "";
    }
    if (!value.is_null()) return value.to_text();
    const std::string first = name.substr(0, name.find('.'));
    const std::string owner = name.substr(0, name.rfind('.'));
    if (scopes.size() == 1 && first != "exception" && !member(scopes.front(), first))
      report(Guess::no_match,
             "the template has the unknown name '" + name + "', which gives nothing",
             "write body." + name + " or headers." + name);
    else if (find(owner).is_list())
      report(Guess::no_object,
             "'" + name + "' in the template reads a field of a list, which gives nothing",
             "go through its items with the section {{#" + owner + "}}");
    return {};
  }

  std::string escaped(std::string text) {
    if (escaping == Escaping::off) return text;
    std::string html = escape_markup(text);
    if (escaping == Escaping::by_default && html != text)
      report(Guess::lossy_conversion, "a value is escaped for HTML in a template without tags",
             "write escapeHtml=false for plain text, or escapeHtml=true; build JSON with `json:`");
    return html;
  }

  Value condition_of(const std::string& name) {
    Value value = read(name);
    if (iequals(value.raw(), "false"))
      report(Guess::no_boolean,
             "the section '" + name +
                 "' gets a text that spells a Boolean, and any text counts as true",
             "make it a Boolean first, as with convertHeaderTo and `type: Boolean`");
    return value;
  }

  void write_text(std::string_view text) {
    if (out.empty()) {
      const std::string_view start = trim(text, " \t\r\n");
      const size_t key = start.find_first_not_of("[{ \t\r\n");
      is_json = !start.empty() && key > 0 && (key == std::string_view::npos || start[key] == '"');
    }
    for (size_t at = 0; is_json && at < text.size(); at += text[at] == '\\' ? 2 : 1)
      if (text[at] == '"') in_json_string = !in_json_string;
    out += text;
  }

  void write_with(const Value& scope, const Part& section) {
    ++sections;
    scopes.push_back(&scope);
    write(section);
    scopes.pop_back();
  }

  void write_section(const Part& section) {
    const Value value = condition_of(section.tag.name);
    if (skips_section(value)) return;
    if (!value.is_list()) return write_with(value, section);
    for (const Value& item : *value.as_list()) write_with(item, section);
  }

  void write(const Part& parent) {
    for (const Part& part : parent.children) {
      if (exhausted()) return;
      const std::string& name = part.tag.name;
      switch (part.tag.type) {
        case Tag::text: write_text(part.text); break;
        case Tag::variable: out += escaped(text_of(name)); break;
        case Tag::unescaped_variable: out += text_of(name); break;
        case Tag::section_begin: write_section(part); break;
        case Tag::section_begin_inverted:
          if (skips_section(condition_of(name))) write(part);
          break;
        default: write(part);  // a partial has its file as children
      }
    }
  }

  Escaping escaping;
  std::vector<const Value*> scopes;
  const EvalScope& eval;
  Result<void> status = {};
  std::string out = {};
  bool is_json = false, in_json_string = false;
  size_t sections = 0;
};

// In the order of the text. A section stands at both its ends.
void list_parts(Part& parent, std::vector<Part*>& out) {
  for (Part& part : parent.children) {
    out.push_back(&part);
    list_parts(part, out);
    if (part.tag.is_section_begin()) out.push_back(&part);
  }
}

// A line that has only blanks and one tag, which is no variable, leaves nothing. The tag keeps the
// blanks before it as its text, because they indent a partial.
void drop_lines_of_tags(const std::vector<Part*>& parts) {
  const auto prints = [](const Part* part) {
    return part->tag.type == Tag::variable || part->tag.type == Tag::unescaped_variable ||
           !trim(part->text, " \t\r\n").empty();
  };
  const auto is_tag = [](const Part* part) { return !part->is_text(); };
  for (auto begin = parts.begin(); begin != parts.end();) {
    auto end = std::find_if(begin, parts.end(), std::mem_fn(&Part::is_newline));
    if (end != parts.end()) ++end;
    if (std::none_of(begin, end, prints) && std::count_if(begin, end, is_tag) == 1) {
      std::string blanks;
      for (; begin != end; ++begin)
        blanks += std::exchange((*begin)->text, is_tag(*begin) ? blanks : "");
    }
    begin = end;
  }
}

// Makes a file the children of `root`. `outer` are the files that include it.
Result<void> parse_file(const std::filesystem::path& path, std::vector<std::string> outer,
                        Part& root) {
  const auto wrong = [&](const std::string& what, std::string hint) {
    return Error(ErrorKind::config, "the template " + path.string() + ": " + what, std::move(hint));
  };
  if (std::ranges::count(outer, path.string()) > 0)
    return wrong("it includes itself", "partials cannot be recursive");
  outer.push_back(path.string());
  const std::optional<std::string> read = file::read_text(path);
  if (!read || find_invalid_utf8(*read) != kNone)
    return wrong("it is missing or not UTF-8",
                 "{{>NAME}} is the file NAME beside the template, with the same extension");
  std::string text;
  for (const char c : without_byte_order_mark(*read)) {
    if (text.empty() || text.back() == '\n') text += root.text;
    text += c;
  }
  library::context<std::string> names;
  library::context_internal<std::string> state(names);
  std::string problem;
  const library::parser<std::string> parser(text, state, root, problem);
  if (const size_t at = problem.rfind(" at "); at != kNone) {
    size_t offset = 0;
    to_number(problem.substr(at + 4), offset);
    return wrong(error_in_line(text, offset, problem.substr(0, at), "").what,
                 "a tag ends with }}, and {{#NAME}} with {{/NAME}}");
  }
  std::vector<Part*> parts;
  list_parts(root, parts);
  drop_lines_of_tags(parts);
  for (Part* const part : parts) {
    if (part->tag.type != Tag::partial) continue;
    const auto file = path.parent_path() / (part->tag.name + path.extension().string());
    if (Result<void> parsed = parse_file(file.lexically_normal(), outer, *part); !parsed)
      return parsed;
  }
  return {};
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the template
bool has_markup(const Part& part) {
  return part.text.contains("</") || std::ranges::any_of(part.children, has_markup);
}

}  // namespace

Result<Template> load_template(const std::filesystem::path& path, Escaping escaping) {
  const auto root = std::make_shared<Part>();
  if (const Result<void> parsed = parse_file(path.lexically_normal(), {}, *root); !parsed)
    return parsed.error();
  if (escaping == Escaping::by_default && has_markup(*root)) escaping = Escaping::on;
  return Template(
      [root, escaping](const Value& model, const EvalScope& scope) -> Result<std::string> {
        Rendering rendering{escaping, {&model}, scope};
        rendering.write(*root);
        if (!rendering.status) return rendering.status.error();
        if (!rendering.exhausted()) return std::move(rendering.out);
        return Error(ErrorKind::data, "the template gives more than 64 MB, or millions of sections",
                     "split the message first");
      });
}

}  // namespace drom::mustache
// NOLINTEND(misc-no-recursion)
