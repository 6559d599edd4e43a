#include "prove/route_text.hpp"

#include <algorithm>
#include <sstream>

#include "base/text.hpp"
#include "drom/base/json.hpp"

namespace drom::prove {
namespace {

constexpr size_t kFlowWidth = 100;

YamlNode tree_of(const Document& document) {
  Diagnostics ignored;  // the trial has reported them
  return parse_yaml(document.text, std::make_shared<const std::string>(document.file), ignored)
      .value_or(YamlNode());
}

std::string scalar_text(const std::string& text, bool plain) {
  const bool safe = !text.empty() && is_letter_or_digit(text[0]) && !text.ends_with(':') &&
                    !text.ends_with(' ') &&
                    text.find_first_of(",[]{}#?\n\"") == std::string::npos && !text.contains(": ");
  const bool negative =
      text.size() > 1 && text[0] == '-' && std::isdigit(static_cast<unsigned char>(text[1]));
  return plain && (safe || negative) ? text : in_quotes(text);
}

std::string flow_text(const YamlNode& node) {
  if (node.is_null()) return "null";
  if (node.is_scalar()) return scalar_text(node.text, node.plain);
  std::string out;
  for (const YamlNode& item : node.items) out += (out.empty() ? "" : ", ") + flow_text(item);
  for (const YamlEntry& entry : node.entries)
    out +=
        (out.empty() ? "" : ", ") + scalar_text(entry.name, true) + ": " + flow_text(entry.value);
  return node.is_list() ? "[" + out + "]" : out.empty() ? "{}" : "{ " + out + " }";
}

// The first line continues the current one.
void write_block(const YamlNode& node, size_t indent, std::string& out) {
  std::string margin;
  for (const YamlNode& item : node.items) {
    out += std::exchange(margin, std::string(indent, ' ')) + "- ";
    if (item.entries.empty())
      out += flow_text(item) + "\n";
    else
      write_block(item, indent + 2, out);
  }
  for (const YamlEntry& entry : node.entries) {
    out += std::exchange(margin, std::string(indent, ' ')) + scalar_text(entry.name, true) + ":";
    const std::string flow = flow_text(entry.value);
    const bool is_empty = entry.value.items.empty() && entry.value.entries.empty();
    if (is_empty ||
        (flow.size() <= kFlowWidth && entry.name != "steps" && !flow.contains("steps: "))) {
      out += " " + flow + "\n";
    } else {
      out += "\n" + std::string(indent + 2, ' ');
      write_block(entry.value, indent + 2, out);
    }
  }
}

uint32_t last_line(const YamlNode& node) {
  uint32_t out = node.is_null() ? 0 : node.where.line;
  for (const YamlNode& item : node.items) out = std::max(out, last_line(item));
  for (const YamlEntry& entry : node.entries)
    out = std::max({out, entry.name_where.line, last_line(entry.value)});
  return out;
}

// Finds the smallest runs of whole lines to replace.
class Editor {
 public:
  explicit Editor(const Document& document) : file_(document.file) {
    std::istringstream in(document.text);
    for (std::string line; std::getline(in, line);) lines_.push_back(std::move(line));
  }

  // False if the change is not one of whole lines inside this node.
  bool change(const YamlNode& before, const YamlNode& after, std::vector<Edit>& out) const {
    if (flow_text(before) == flow_text(after)) return true;
    if (before.is_list() && after.is_list()) return change_list(before, after, out);
    if (!before.is_map() || before.entries.size() != after.entries.size()) return false;
    std::vector<Edit> own;
    for (size_t i = 0; i < before.entries.size(); ++i) {
      const YamlEntry &old = before.entries[i], &now = after.entries[i];
      if (old.name != now.name) return false;
      if (change(old.value, now.value, own)) continue;
      const size_t indent = old.name_where.column - 1;
      if (before.where.column != old.name_where.column || indent_of(old.name_where.line) != indent)
        return false;
      YamlNode one = after;
      one.entries = {now};
      own.push_back({file_, old.name_where.line,
                     end_of(old.name_where.line, last_line(old.value), indent), to_yaml(one),
                     indent});
    }
    out.insert(out.end(), own.begin(), own.end());
    return true;
  }

  // The last line of what begins in `line` and has a node in `at_least`.
  size_t end_of(size_t line, size_t at_least, size_t indent) const {
    size_t out = std::max(line, at_least);
    for (size_t next = out + 1; next <= lines_.size(); ++next) {
      if (indent_of(next) <= indent) break;
      if (indent_of(next) != std::string::npos) out = next;
    }
    return out;
  }

 private:
  size_t indent_of(size_t line) const { return lines_.at(line - 1).find_first_not_of(" \r"); }

  bool change_list(const YamlNode& before, const YamlNode& after, std::vector<Edit>& out) const {
    const std::vector<YamlNode>&old = before.items, &now = after.items;
    const auto has_own_lines = [&](const YamlNode& item) {
      const size_t indent = indent_of(item.where.line);
      return indent + 1 == before.where.column && lines_[item.where.line - 1][indent] == '-';
    };
    if (old.empty() || now.empty() || !std::ranges::all_of(old, has_own_lines)) return false;
    const auto replace = [&](size_t first, size_t last, std::vector<YamlNode> items) {
      YamlNode list = after;
      list.items = std::move(items);
      const size_t indent = before.where.column - 1;
      out.push_back({file_, old[first].where.line,
                     end_of(old[last].where.line, last_line(old[last]), indent), to_yaml(list),
                     indent});
    };
    if (old.size() == now.size()) {
      for (size_t i = 0; i < old.size(); ++i)
        if (!change(old[i], now[i], out)) replace(i, i, {now[i]});
      return true;
    }
    const size_t common = std::min(old.size(), now.size()) - 1;
    size_t head = 0, tail = 0;
    while (head < common && flow_text(old[head]) == flow_text(now[head])) ++head;
    while (head + tail < common &&
           flow_text(old[old.size() - 1 - tail]) == flow_text(now[now.size() - 1 - tail]))
      ++tail;
    replace(head, old.size() - 1 - tail, {&now[head], now.data() + now.size() - tail});
    return true;
  }

  std::string file_;
  std::vector<std::string> lines_;
};

}  // namespace

YamlNode* child(YamlNode& map, std::string_view name) {
  const auto found = std::ranges::find(map.entries, name, &YamlEntry::name);
  return found == map.entries.end() ? nullptr : &found->value;
}

void put(YamlNode& map, const std::string& name, YamlNode value) {
  map.kind = YamlNode::Kind::map;
  if (YamlNode* const known = child(map, name)) {
    *known = std::move(value);
    return;
  }
  map.entries.insert(std::ranges::find(map.entries, "steps", &YamlEntry::name),
                     {name, {}, std::move(value)});
}

void drop(YamlNode& map, std::string_view name) {
  std::erase_if(map.entries, [&](const YamlEntry& entry) { return entry.name == name; });
}

YamlNode text_node(std::string text) {
  YamlNode out;
  out.kind = YamlNode::Kind::scalar;
  out.plain = true;
  out.text = std::move(text);
  return out;
}

YamlNode parsed(const std::string& yaml) { return tree_of({"", yaml}); }

std::string in_quotes(std::string_view text) { return to_json(Value(text)); }

void visit(YamlNode& node, const std::function<void(YamlNode&)>& each) {
  each(node);
  for (YamlNode& item : node.items) visit(item, each);
  for (YamlEntry& entry : node.entries) visit(entry.value, each);
}

std::string to_yaml(const YamlNode& node) {
  std::string out;
  write_block(node, 0, out);
  return out;
}

RouteTrees::RouteTrees(const std::vector<Document>& documents, YamlNode program)
    : documents_(documents) {
  for (const Document& document : documents) roots_.push_back(tree_of(document));
  if (!program.is_null()) roots_.push_back(std::move(program));
}

bool RouteTrees::holds(const YamlNode& node, const Place& place) {
  return node.where.file && *node.where.file == place.file && node.where.line <= place.line &&
         place.line <= last_line(node);
}

void RouteTrees::each(const std::function<void(YamlNode&)>& node) {
  for (YamlNode& root : roots_) visit(root, node);
}

std::optional<RouteTrees::Step> RouteTrees::step_at(const Place& place) {
  std::optional<Step> out;
  each([&](YamlNode& list) {
    for (size_t i = 0; i < list.items.size(); ++i) {
      const YamlNode& item = list.items[i];
      if (item.entries.size() == 1 && item.entries[0].name == place.name && holds(item, place))
        out = {&list, i};
    }
  });
  return out;
}

YamlNode* RouteTrees::top_item_at(const Place& place) {
  for (YamlNode& root : roots_)
    for (YamlNode& item : root.items)
      if (holds(item, place)) return child(item, "route") ? child(item, "route") : &item;
  return nullptr;
}

YamlNode* RouteTrees::source_at(const Place& route) {
  YamlNode* const item = top_item_at(route);
  return item ? child(*item, "from") : nullptr;
}

YamlNode* RouteTrees::steps_of(const Place& route) {
  YamlNode* const source = source_at(route);
  if (!source) return nullptr;
  return child(child(*source, "steps") ? *source : *top_item_at(route), "steps");
}

std::vector<YamlNode*> RouteTrees::beans() {
  std::vector<YamlNode*> out;
  const auto add = [&](YamlNode& item) {
    if (YamlNode* const list = child(item, "beans"))
      for (YamlNode& bean : list->items)
        if (child(bean, "name") && child(bean, "type")) out.push_back(&bean);
  };
  for (YamlNode& root : roots_) std::ranges::for_each(root.items, add);
  for (auto& [file, item] : added_) add(item);
  return out;
}

void RouteTrees::append(const Place& near, YamlNode item) {
  added_.emplace_back(near.file, std::move(item));
}

std::vector<Document> RouteTrees::documents() const {
  std::vector<Document> out = documents_;
  for (size_t i = 0; i < out.size(); ++i) {
    YamlNode root = roots_[i];
    for (const auto& [file, item] : added_)
      if (file == out[i].file) root.items.push_back(item);
    if (flow_text(root) != flow_text(tree_of(out[i]))) out[i].text = to_yaml(root);
  }
  return out;
}

std::vector<Edit> edits_between(const Document& before, const Document& after) {
  const YamlNode old = tree_of(before);
  YamlNode now = tree_of(after);
  std::vector<Edit> out;
  if (old.items.empty() || now.items.size() < old.items.size()) return out;
  YamlNode added = now, beans = parsed("{beans: []}");
  added.items.clear();
  for (size_t i = old.items.size(); i < now.items.size(); ++i) {
    if (const YamlNode* const list = now.items[i].find("beans"))
      std::ranges::copy(list->items, std::back_inserter(child(beans, "beans")->items));
    else
      added.items.push_back(now.items[i]);
  }
  if (!child(beans, "beans")->items.empty()) added.items.insert(added.items.begin(), beans);
  now.items.resize(old.items.size());
  const Editor editor(before);
  const size_t indent = old.where.column - 1;
  const size_t end = editor.end_of(old.items.back().where.line, last_line(old), indent);
  if (!editor.change(old, now, out))
    return {{before.file, old.where.line, end, after.text, indent}};
  if (!added.items.empty()) out.push_back({before.file, end + 1, end, to_yaml(added), indent});
  return out;
}

}  // namespace drom::prove
