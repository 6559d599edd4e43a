// The recipes of recipes.yaml, and the plans made of them: which parts a route combines, and its
// text. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "config/yaml_tree.hpp"
#include "support/dice.hpp"

namespace drom::combination {

enum class Role : uint8_t { source, block, step, handler, target };

struct Recipe {
  Role role = Role::step;
  size_t number = 0;
  std::string name;
  std::set<std::string> tags;  // its name, and what it `is`
  std::string steps, routes;   // one of them can have the line `- INNER`
  std::vector<std::string> parts;
  size_t calls = 1;
};

// What holds for each plan that has all the tags.
struct Limit {
  std::vector<std::string> when;
  bool impossible = false;
  std::vector<std::string> waives;
  std::string warning;  // which the load or the start must give
  std::string refusal;  // the code with which the load may refuse it
};

// Outermost first: handler, source, blocks, steps, target.
struct Plan {
  std::vector<const Recipe*> recipes;
  uint64_t seed = 0;
  size_t threads = 1;

  bool has(const std::string& tag) const;
  bool meets(const Limit& limit) const;
  // The bodies that an input becomes, and how many calls of `out` each of them causes.
  std::vector<std::string> leaves(const std::string& item) const;
  size_t calls() const;
  std::string names() const;
  std::string route_file() const;
};

class Book {
 public:
  explicit Book(const std::string& yaml);

  // Possible plans in which each two recipes of different roles meet, if any plan lets them.
  std::vector<Plan> all_pairs(uint64_t seed) const;
  Plan random_plan(Dice& random, size_t blocks) const;
  bool possible(const Plan& plan) const;
  // Reads Plan::names().
  Plan plan_of(const std::string& names) const;
  // The possible plans that have one recipe less, or the plainest of its role instead.
  std::vector<Plan> simpler(const Plan& plan) const;
  // The keys of a top-level map, or the items of a list.
  std::vector<std::string> entries(std::string_view name) const;

  std::vector<Recipe> recipes;
  std::vector<Limit> limits;

 private:
  const Recipe* draw(Role role, Dice& random) const;

  YamlNode root_;
};

}  // namespace drom::combination
