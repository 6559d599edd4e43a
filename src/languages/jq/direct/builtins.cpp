// Turns calls of built-in functions into nodes.
#include "languages/jq/direct/functions.hpp"

namespace drom::jq::direct {
namespace {

Function function_named(std::string_view name, size_t arguments) {
  for (const std::span<const NamedFunction> table : {collection_functions(), text_functions()})
    for (const NamedFunction& entry : table)
      if (entry.name == name && entry.arguments == arguments) return entry.function;
  return nullptr;
}

// Functions that are composed of other nodes, by their number of arguments.
struct Composer {
  Tree& tree;
  const Node* const self = tree.identity;

  const Node* named(std::string_view name) { return make_builtin(tree, name, {}); }
  const Node* pipe(const Node* left, const Node* right) {
    return tree.add(Op::pipe, {left, right});
  }
  const Node* list(const Node* content) { return tree.add(Op::list, {content}); }
  const Node* items() { return tree.add(Op::iterate, {self}); }
  const Node* map(const Node* body) { return list(pipe(items(), body)); }
  const Node* paths(const Node* of) { return list(tree.add(Op::path, {of})); }
  const Node* single(const Node* part) { return tree.add(Op::single, {part}); }
  const Node* select(const Node* condition) {
    return tree.add(Op::branch, {condition, self, tree.add(Op::empty)});
  }
  const Node* compare(const Node* left, std::string_view symbol, Value right) {
    return tree.call(operator_named(symbol), left, tree.literal(std::move(right)));
  }

  const Node* compose(std::string_view name) {
    if (name == "null") return tree.literal({});
    if (name == "true" || name == "false") return tree.literal(name == "true");
    if (name == "empty") return tree.add(Op::empty);
    if (name == "recurse") return tree.add(Op::recurse);
    if (name == "first" || name == "last")
      return tree.add(Op::index, {self, tree.literal(name == "first" ? 0 : -1)});
    if (name == "any" || name == "all") return compose(name, items(), self);
    if (name == "values") return select(compare(self, "!=", {}));
    if (name == "paths")
      return pipe(tree.add(Op::path, {named("recurse")}), select(compare(named("length"), ">", 0)));
    if (name == "scalars")
      return select(tree.add(Op::both, {compare(named("type"), "!=", "array"),
                                        compare(named("type"), "!=", "object")}));
    for (const std::string_view type :
         {"nulls", "booleans", "numbers", "strings", "arrays", "objects"})
      if (name == type)
        return select(compare(named("type"), "==", type.substr(0, type.size() - 1)));
    return nullptr;
  }

  const Node* compose(std::string_view name, const Node* f) {
    if (name == "map") return map(f);
    if (name == "select") return select(f);
    if (name == "map_values") return tree.add(Op::update, {items(), f});
    if (name == "with_entries")
      return pipe(named("to_entries"), pipe(map(f), named("from_entries")));
    if (name == "any" || name == "all") return compose(name, items(), f);
    if (name == "first") return compose("limit", tree.literal(1), f);
    if (name == "last") return tree.call(function_named("last of", 1), self, list(f));
    if (name == "range") return compose(name, tree.literal(0), f);
    if (name == "walk") return tree.add(Op::walk, {f});
    if (name == "path") return tree.add(Op::path, {f});
    if (name == "del") return tree.call(delete_paths, self, paths(f));
    if (name == "pick") return tree.call(pick_paths, self, paths(f));
    if (name == "in") return tree.call(function_named("has", 1), f, self);
    if (name == "inside") return tree.call(function_named("contains", 1), f, self);
    if (name == "IN") return compose("any", tree.call(operator_named("=="), self, f), self);
    if (!name.ends_with("_by")) return nullptr;
    const Function by = function_named(std::string(name.substr(0, name.size() - 3)) + " by", 1);
    return by ? tree.call(by, self, map(list(f))) : nullptr;
  }

  const Node* compose(std::string_view name, const Node* f, const Node* g) {
    if (name == "any" || name == "all") return tree.with_value(Op::any, name == "any", {f, g});
    if (name == "limit") return tree.add(Op::limit, {f, g});
    if (name == "range") return tree.add(Op::range, {f, g});
    if (name == "setpath")
      return tree.call(set_path, self, list(tree.add(Op::comma, {single(f), single(g)})));
    if (name != "header" && name != "property" && name != "variable") return nullptr;
    return tree.call(operator_named("//"), make_builtin(tree, name, {single(f)}),
                     pipe(single(g), named("tostring")));
  }
};

// test, sub and gsub, if all their arguments are literal texts.
const Node* make_search(Tree& tree, std::string_view name,
                        const std::vector<const Node*>& arguments) {
  const size_t needed = name == "test" ? 1 : 2;
  if (arguments.size() != needed && arguments.size() != needed + 1) return nullptr;
  for (const Node* const argument : arguments)
    if (argument->op != Op::literal || !argument->value.is_text()) return nullptr;
  const std::string_view flags = arguments.size() > needed ? arguments.back()->value.raw() : "";
  if (flags.find_first_not_of("gi") != std::string_view::npos) return nullptr;
  using enum Pattern::Use;
  const bool global = name == "gsub" || flags.find('g') != std::string_view::npos;
  std::optional<Pattern> pattern =
      Pattern::compile(arguments[0]->value.raw(), flags.find('i') != std::string_view::npos,
                       global        ? all
                       : needed == 1 ? test
                                     : first);
  if (!pattern) return nullptr;
  const int64_t number = std::ssize(tree.patterns);
  tree.patterns.push_back(std::move(*pattern));
  if (needed == 1) return tree.call(test_pattern, tree.identity, tree.literal(number));
  std::string replacement;
  for (const char c : arguments[1]->value.raw())
    replacement.append(c == '$' || c == '\\' ? "\\" : "") += c;
  return tree.call(replace_pattern, tree.identity,
                   tree.literal(List{number, replacement, !global}));
}

}  // namespace

const Node* make_builtin(Tree& tree, std::string_view name,
                         const std::vector<const Node*>& arguments) {
  if (const Function function = function_named(name, arguments.size()))
    return tree.call(function, tree.identity, arguments.empty() ? tree.identity : arguments[0]);
  if (name == "test" || name == "sub" || name == "gsub") return make_search(tree, name, arguments);
  Composer composer{tree};
  switch (arguments.size()) {
    case 0: return composer.compose(name);
    case 1: return composer.compose(name, arguments[0]);
    case 2: return composer.compose(name, arguments[0], arguments[1]);
    default: return nullptr;
  }
}

}  // namespace drom::jq::direct
