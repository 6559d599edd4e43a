// The keywords that apply other schemas to a value or to its parts.
#include "codec/json_schema/compiler.hpp"

namespace drom::json_schema {
namespace {

struct Part {
  size_t index;
  std::string_view name;  // of a property
  bool seen;
};

// Applies to each item or property the schema that `choose` gives for it, if any.
Check for_parts(Value::Kind kind, std::function<const Node*(const Part&, Run&)> choose) {
  return [kind, choose = std::move(choose)](const Value& value, Run& run, Seen& seen) {
    if (value.kind() != kind) return true;
    const List* const list = value.as_list();
    const size_t size = list ? list->size() : value.as_object()->size();
    bool valid = true;
    for (size_t i = 0; i < size && (valid || run.wants_more()); ++i) {
      const Object::Entry* const entry = list ? nullptr : &*value.as_object()->begin() + i;
      const std::string_view name = entry ? entry->first : std::string_view();
      const Node* const node = choose({i, name, !seen.empty() && seen[i]}, run);
      if (!node) continue;
      using Level = codec::Walk::Level;
      const Level level = entry ? Level(run.walk, name) : Level(run.walk, i);
      if (!run.apply(*node, entry ? entry->second : (*list)[i])) valid = false;
      if (!seen.empty()) seen[i] = true;
    }
    return valid;
  };
}

Check all_checks(Node checks) {
  return [checks = std::move(checks)](const Value& value, Run& run, Seen& seen) {
    return run.apply(checks, value, &seen);
  };
}

Check in_place(const Node* node) {
  return
      [node](const Value& value, Run& run, Seen& seen) { return run.apply(*node, value, &seen); };
}

std::vector<const Node*> listed(const Keyword& keyword) {
  std::vector<const Node*> out;
  if (const List* const list = keyword.value.as_list()) {
    for (const Value& item : *list) out.push_back(keyword.part(std::to_string(out.size()), item));
  } else {
    keyword.fail("expected a list of schemas");
  }
  return out;
}

// The schemas of the keyword `name`, which is this one or one beside it.
std::map<std::string, const Node*, std::less<>> named(const Keyword& keyword,
                                                      const std::string& name) {
  std::map<std::string, const Node*, std::less<>> out;
  const Value* const value = keyword.schema.find(name);
  if (!value) return out;
  const Keyword owner{keyword.compiler, keyword.schema, keyword.place, name, *value};
  if (value->is_object()) {
    for (const auto& [key, item] : *value->as_object()) out[key] = owner.part(key, item);
  } else {
    owner.fail("expected an object of schemas");
  }
  return out;
}

Check properties(const Keyword& keyword) {
  return for_parts(Value::Kind::object,
                   [nodes = named(keyword, keyword.name)](const Part& part, Run&) {
                     const auto found = nodes.find(part.name);
                     return found == nodes.end() ? nullptr : found->second;
                   });
}

Check pattern_properties(const Keyword& keyword) {
  Node checks;
  for (const auto& entry : named(keyword, keyword.name)) {
    const auto choose = [regex = keyword.regex(entry.first), node = entry.second](const Part& part,
                                                                                  Run& run) {
      return run.matches(*regex, part.name) ? node : nullptr;
    };
    checks.push_back(for_parts(Value::Kind::object, choose));
  }
  return all_checks(std::move(checks));
}

Check additional_properties(const Keyword& keyword) {
  std::vector<std::optional<expr::Regex>> patterns;
  for (const auto& entry : named(keyword, "patternProperties"))
    patterns.push_back(keyword.regex(entry.first));
  const auto declared = named(keyword, "properties");
  const Node* const node = keyword.child(keyword.name);
  return for_parts(Value::Kind::object, [=](const Part& part, Run& run) -> const Node* {
    for (const auto& pattern : patterns)
      if (run.matches(*pattern, part.name)) return nullptr;
    return declared.contains(part.name) ? nullptr : node;
  });
}

Check property_names(const Keyword& keyword) {
  return [node = keyword.child(keyword.name)](const Value& value, Run& run, Seen&) {
    if (!value.is_object()) return true;
    for (const auto& entry : *value.as_object()) {
      const codec::Walk::Level level(run.walk, entry.first);
      if (!run.test(*node, entry.first)) return run.reject("the name does not match propertyNames");
    }
    return true;
  };
}

Check dependencies(const Keyword& keyword) {
  if (!keyword.value.is_object()) return keyword.fail("expected an object");
  Node checks;
  for (const auto& [key, need] : *keyword.value.as_object()) {
    const Check check =
        need.is_list() ? required_names(keyword, need) : in_place(keyword.part(key, need));
    checks.emplace_back([name = key, check](const Value& value, Run& run, Seen& seen) {
      return !value.is_object() || !value.as_object()->find(name) || check(value, run, seen);
    });
  }
  return all_checks(std::move(checks));
}

Check first_items(const Keyword& keyword) {
  return for_parts(Value::Kind::list, [nodes = listed(keyword)](const Part& part, Run&) {
    return part.index < nodes.size() ? nodes[part.index] : nullptr;
  });
}

Check items(const Keyword& keyword) {
  const bool additional = keyword.name == "additionalItems";
  if (!additional && keyword.value.is_list()) return first_items(keyword);
  const Node* const node = keyword.child(keyword.name);
  const Value* const first = keyword.schema.find(additional ? "items" : "prefixItems");
  const size_t start = first && first->is_list() ? first->as_list()->size()
                       : additional              ? SIZE_MAX
                                                 : 0;
  return for_parts(Value::Kind::list,
                   [=](const Part& part, Run&) { return part.index >= start ? node : nullptr; });
}

Check contains(const Keyword& keyword) {
  const auto limit = [&](const char* name, size_t otherwise) {
    const Value* const given = keyword.schema.find(name);
    return given ? keyword.count(*given) : otherwise;
  };
  return [node = keyword.child(keyword.name), least = limit("minContains", 1),
          most = limit("maxContains", SIZE_MAX),
          marks = keyword.place.draft >= 2020](const Value& value, Run& run, Seen& seen) {
    if (!value.is_list()) return true;
    size_t count = 0;
    for (size_t i = 0; i < value.as_list()->size(); ++i) {
      if (!run.test(*node, (*value.as_list())[i])) continue;
      ++count;
      if (marks && !seen.empty()) seen[i] = true;
    }
    return (count >= least && count <= most) ||
           run.reject(std::to_string(count) + " items match `contains`, which is too " +
                      (count < least ? "few" : "many"));
  };
}

Check unevaluated(const Keyword& keyword) {
  keyword.compiler.out->tracks_seen = true;
  return for_parts(keyword.name.ends_with("Items") ? Value::Kind::list : Value::Kind::object,
                   [node = keyword.child(keyword.name)](const Part& part, Run&) {
                     return part.seen ? nullptr : node;
                   });
}

Check all_of(const Keyword& keyword) {
  Node checks;
  for (const Node* node : listed(keyword)) checks.push_back(in_place(node));
  return all_checks(std::move(checks));
}

Check alternatives(const Keyword& keyword) {
  return [nodes = listed(keyword), any = keyword.name == "anyOf"](const Value& value, Run& run,
                                                                  Seen& seen) {
    size_t count = 0;
    for (const Node* node : nodes) {
      if (run.test(*node, value, &seen)) ++count;
      if (any && count > 0 && seen.empty()) break;
    }
    if (any) return count > 0 || run.reject("matches no schema of anyOf");
    return count == 1 ||
           run.reject("matches " + std::to_string(count) + " schemas of oneOf, expected one");
  };
}

Check negation(const Keyword& keyword) {
  return [node = keyword.child("not")](const Value& value, Run& run, Seen&) {
    return !run.test(*node, value) || run.reject("matches the schema of `not`");
  };
}

Check condition(const Keyword& keyword) {
  const Node* const test = keyword.child(keyword.name);
  if (keyword.name != "if") return nullptr;
  return [test, then = keyword.child("then"), otherwise = keyword.child("else")](
             const Value& value, Run& run, Seen& seen) {
    const Node* const next = run.test(*test, value, &seen) ? then : otherwise;
    return !next || run.apply(*next, value, &seen);
  };
}

Check definitions(const Keyword& keyword) {
  named(keyword, keyword.name);
  return nullptr;
}

}  // namespace

void add_applicators(Keywords& keywords) {
  keywords["properties"] = properties;
  keywords["patternProperties"] = pattern_properties;
  keywords["additionalProperties"] = additional_properties;
  keywords["propertyNames"] = property_names;
  keywords["dependencies"] = keywords["dependentRequired"] = keywords["dependentSchemas"] =
      dependencies;
  keywords["prefixItems"] = first_items;
  keywords["items"] = keywords["additionalItems"] = items;
  keywords["contains"] = contains;
  keywords["unevaluatedItems"] = keywords["unevaluatedProperties"] = unevaluated;
  keywords["allOf"] = all_of;
  keywords["anyOf"] = keywords["oneOf"] = alternatives;
  keywords["not"] = negation;
  keywords["if"] = keywords["then"] = keywords["else"] = condition;
  keywords["definitions"] = keywords["$defs"] = definitions;
}

}  // namespace drom::json_schema
