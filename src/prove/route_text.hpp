// Route files as trees that a cure can change, and back to text. Pure.
#pragma once

#include <functional>

#include "prove/journal.hpp"
#include "prove/trial.hpp"

namespace drom::prove {

YamlNode* child(YamlNode& map, std::string_view name);
void put(YamlNode& map, const std::string& name, YamlNode value);
void drop(YamlNode& map, std::string_view name);
YamlNode text_node(std::string text);
// Of our own text; in_quotes() makes a scalar of a user's.
YamlNode parsed(const std::string& yaml);
std::string in_quotes(std::string_view text);
// Parents first.
void visit(YamlNode& node, const std::function<void(YamlNode&)>& each);
std::string to_yaml(const YamlNode& node);

class RouteTrees {
 public:
  // `program` is only searched: documents() leaves it out.
  explicit RouteTrees(const std::vector<Document>& documents, YamlNode program = {});

  struct Step {
    YamlNode* list = nullptr;
    size_t index = 0;
    YamlNode& item() const { return list->items[index]; }
    YamlNode& options() const { return item().entries.front().value; }
  };
  static bool holds(const YamlNode& node, const Place& place);
  // Empty or null if the files do not have it, as for a route that `rest` makes.
  std::optional<Step> step_at(const Place& place);
  YamlNode* source_at(const Place& route);  // the value of `from`
  YamlNode* steps_of(const Place& route);
  std::vector<YamlNode*> beans();
  void each(const std::function<void(YamlNode&)>& node);
  // Adds an item at the end of the file of `near`, when the documents are taken.
  void append(const Place& near, YamlNode item);
  std::vector<Document> documents() const;

 private:
  YamlNode* top_item_at(const Place& place);

  std::vector<Document> documents_;
  std::vector<YamlNode> roots_;
  std::vector<std::pair<std::string, YamlNode>> added_;
};

struct Edit {
  std::string file;
  size_t first = 0, last = 0;  // the lines that it replaces; none if `last` is less
  std::string yaml;
  size_t indent = 0;
};
// What turns `before` into the tree of `after`, whose items at the top begin with its own.
std::vector<Edit> edits_between(const Document& before, const Document& after);

}  // namespace drom::prove
