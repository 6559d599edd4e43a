// Finds elements by scanning tags. Entities and DTDs are never resolved.
#include <set>

#include "config/option_value.hpp"
#include "languages/tokenize/cut.hpp"
#include "model/body_text.hpp"

namespace drom::tokenize {
namespace {

constexpr size_t kNone = std::string_view::npos;
constexpr size_t kDepthMax = 1000;

// The length of the tag, comment, CDATA section or declaration that starts `text`; 0: it is open.
size_t markup_size(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kOpaque[] = {
      {"<!--", "-->"}, {"<![CDATA[", "]]>"}, {"<?", "?>"}};
  for (const auto& [start, end] : kOpaque) {
    if (!text.starts_with(start)) continue;
    const size_t at = text.find(end, start.size());
    return at == kNone ? 0 : at + end.size();
  }
  for (size_t at = 1; at < text.size(); ++at) {
    // The declarations inside of a DOCTYPE are read one by one.
    if (text[at] == '>' || (text[at] == '[' && text[1] == '!')) return at + 1;
    if (text[at] == '"' || text[at] == '\'') at = text.find(text[at], at + 1);
    if (at == kNone) break;
  }
  return 0;
}

// "a" of "a", "<a x='1'>" and "</a>".
std::string_view name_of(std::string_view tag) {
  tag.remove_prefix(std::min(tag.find_first_not_of("</"), tag.size()));
  return tag.substr(0, tag.find_first_of(" \t\r\n/>"));
}

// A wanted name without a prefix matches any prefix.
bool matches(std::string_view name, std::string_view wanted) {
  return name == wanted || name.substr(name.find(':') + 1) == wanted;
}

struct Namespace {
  std::string_view name;       // xmlns:p
  std::string_view attribute;  // xmlns:p="uri"
};

std::vector<Namespace> namespaces_of(std::string_view tag) {
  std::vector<Namespace> out;
  std::set<std::string_view> seen;
  tag.remove_prefix(1 + name_of(tag).size());
  for (size_t open = 0; (open = tag.find_first_of("\"'")) != kNone;) {
    const size_t close = tag.find(tag[open], open + 1);
    if (close == kNone) break;
    const std::string_view attribute = trimmed(tag.substr(0, close + 1));
    const std::string_view name = trimmed(attribute.substr(0, attribute.find('=')));
    if ((name == "xmlns" || name.starts_with("xmlns:")) && seen.insert(name).second)
      out.push_back({name, attribute});
    tag.remove_prefix(close + 1);
  }
  return out;
}

class Scanner {
 public:
  Scanner(std::string_view text, std::string_view name, std::string_view parent, Parts& parts)
      : text_(text), name_(name_of(name)), parent_(name_of(parent)), parts_(parts) {}

  Result<void> run() {
    for (size_t at = 0, size = 0; (at = text_.find('<', at)) != kNone; at += size) {
      size = markup_size(text_.substr(at));
      if (size == 0) return broken(at, "a tag, comment or CDATA section is not closed");
      const std::string_view tag = text_.substr(at, size);
      if (tag[1] == '!' || tag[1] == '?') continue;
      if (tag[1] != '/') open(tag, at);
      if (open_.size() > kDepthMax)
        return broken(at, "elements are nested deeper than " + std::to_string(kDepthMax));
      if (tag[1] != '/' && !tag.ends_with("/>")) continue;
      if (Result<void> closed = close(tag, at); !closed) return closed;
    }
    if (open_.empty()) return {};
    return broken(open_.back().at,
                  "the element " + in_quotes(open_.back().name) + " is not closed");
  }

 private:
  struct Element {
    std::string_view tag;
    std::string_view name;
    size_t at;
  };
  struct Parent {
    size_t depth;
    std::vector<Namespace> namespaces;
  };

  Error broken(size_t at, const std::string& what) const {
    return error_in_line(text_, at, what, "tokenize with `xml` needs complete, well-formed XML");
  }

  void open(std::string_view tag, size_t at) {
    const std::string_view name = name_of(tag);
    if (part_depth_ == kNone && matches(name, name_)) part_depth_ = open_.size();
    if (part_depth_ == kNone && matches(name, parent_))
      parents_.push_back({open_.size(), namespaces_of(tag)});
    open_.push_back({tag, name, at});
  }

  Result<void> close(std::string_view tag, size_t at) {
    if (open_.empty() || open_.back().name != name_of(tag))
      return broken(at,
                    "the end tag " + in_quotes(name_of(tag)) + " does not match the open element");
    const Element element = open_.back();
    open_.pop_back();
    if (!parents_.empty() && parents_.back().depth == open_.size()) parents_.pop_back();
    if (open_.size() < head_depth_) head_.reset();
    if (open_.size() != part_depth_) return {};
    part_depth_ = kNone;
    const std::string_view part = text_.substr(element.at, at + tag.size() - element.at);
    if (parent_ == "*") return parts_.add(wrapped(part, element.at));
    return parents_.empty() ? parts_.add(part) : parts_.add(with_namespaces(part, element.tag));
  }

  std::string with_namespaces(std::string_view part, std::string_view tag) const {
    std::set<std::string_view> own;
    for (const Namespace& declared : namespaces_of(tag)) own.insert(declared.name);
    const size_t end = tag.size() - (tag.ends_with("/>") ? 2 : 1);
    std::string out(part.substr(0, end));
    for (const Namespace& inherited : parents_.back().namespaces)
      if (!own.contains(inherited.name)) out.append(" ").append(inherited.attribute);
    return out.append(part.substr(end));
  }

  // The first part and its siblings get all text in front of the first part. Parts elsewhere get
  // the start tags of their own ancestors.
  std::string wrapped(std::string_view part, size_t at) {
    if (!std::exchange(wrapped_any_, true)) {
      head_ = text_.substr(0, at);
      head_depth_ = open_.size();
    }
    std::string out(head_.value_or(""));
    for (size_t i = head_ ? head_depth_ : 0; i < open_.size(); ++i) out += open_[i].tag;
    out += part;
    for (size_t i = open_.size(); i-- > 0;) out.append("</").append(open_[i].name).append(">");
    return out;
  }

  std::string_view text_, name_, parent_;
  Parts& parts_;
  std::vector<Element> open_;
  std::vector<Parent> parents_;  // the open elements called parent_
  size_t part_depth_ = kNone;    // of the part that is being read
  bool wrapped_any_ = false;
  std::optional<std::string_view> head_;
  size_t head_depth_ = 0;
};

}  // namespace

Result<void> cut_elements(std::string_view text, std::string_view name, std::string_view parent,
                          Parts& parts) {
  return Scanner(text, name, parent, parts).run();
}

}  // namespace drom::tokenize
