#include "combination/plan.hpp"

#include <algorithm>
#include <sstream>
#include <stdexcept>

#include "drom/config/config.hpp"

namespace drom::combination {
namespace {

constexpr size_t kSteps = 3;  // in one plan
constexpr int kCandidates = 12;

std::vector<std::string> texts(const YamlNode* node) {
  std::vector<std::string> out;
  if (!node) return out;
  for (const YamlNode& item : node->items) out.push_back(item.text);
  for (const YamlEntry& entry : node->entries) out.push_back(entry.name);
  return out;
}

std::string text(const YamlNode& map, std::string_view name) {
  const YamlNode* const node = map.find(name);
  return node ? node->text : "";
}

// Puts `inner` in place of each line `- INNER`, with the indentation of that line.
std::string fill(const std::string& outer, const std::string& inner) {
  std::string out;
  std::istringstream lines(outer);
  for (std::string line; std::getline(lines, line);) {
    const size_t indent = line.find("- INNER");
    std::istringstream content(indent == std::string::npos ? line : inner);
    const std::string margin(indent == std::string::npos ? 0 : indent, ' ');
    for (std::string one; std::getline(content, one);) out.append(margin).append(one) += '\n';
  }
  return out;
}

}  // namespace

bool Plan::has(const std::string& tag) const {
  if (tag.starts_with("not ")) return !has(tag.substr(4));
  auto next = recipes.begin();
  std::istringstream words(tag);
  for (std::string word; words >> word;) {
    if (word == "around") continue;
    next = std::find_if(next, recipes.end(), [&](auto* one) { return one->tags.contains(word); });
    if (next == recipes.end()) return false;
    ++next;
  }
  return true;
}

bool Plan::meets(const Limit& limit) const {
  return std::ranges::all_of(limit.when, [&](const std::string& tag) { return has(tag); });
}

std::vector<std::string> Plan::leaves(const std::string& item) const {
  std::vector<std::string> out{item};
  for (const Recipe* const recipe : recipes) {
    if (recipe->parts.empty()) continue;
    for (const std::string& whole : std::exchange(out, {}))
      for (const std::string& part : recipe->parts) out.push_back(whole + part);
  }
  return out;
}

size_t Plan::calls() const {
  size_t out = 1;
  for (const Recipe* const recipe : recipes) out *= recipe->calls;
  return out;
}

std::string Plan::names() const {
  std::string out = std::to_string(seed);
  for (const Recipe* const recipe : recipes) out += " " + recipe->name;
  return out;
}

std::string Plan::route_file() const {
  std::string steps, routes;
  for (auto at = recipes.rbegin(); at != recipes.rend(); ++at) {
    routes.insert(0, fill((*at)->routes, steps));
    steps = (*at)->role == Role::step ? (*at)->steps + steps : fill((*at)->steps, steps);
  }
  return std::string(
             "- beans:\n"
             "    - name: db\n"
             "      type: drom.sqlite\n"
             "      properties:\n"
             "        file: '{{file}}'\n"
             "        synchronous: 'OFF'\n"
             "        readers: 1\n"
             "        init: CREATE TABLE IF NOT EXISTS effects (body text)\n") +
         (has("captures") ? "        outbox: sends\n" : "        outbox: none\n") + routes;
}

Book::Book(const std::string& yaml) {
  Diagnostics problems;
  std::optional<YamlNode> root =
      parse_yaml(yaml, std::make_shared<const std::string>("recipes.yaml"), problems);
  if (!root) throw std::runtime_error(problems.render());
  root_ = std::move(*root);
  uint8_t role = 0;
  for (const char* const list : {"sources", "blocks", "steps", "handlers", "targets"}) {
    for (const YamlEntry& entry : root_.find(list)->entries) {
      const std::vector<std::string> is = texts(entry.value.find("is"));
      const std::string calls = text(entry.value, "calls");
      Recipe& recipe = recipes.emplace_back(
          Recipe{static_cast<Role>(role), recipes.size(), entry.name,
                 std::set<std::string>(is.begin(), is.end()), text(entry.value, "steps"),
                 text(entry.value, "routes"), texts(entry.value.find("parts")),
                 calls.empty() ? 1 : std::stoul(calls)});
      recipe.tags.insert(entry.name);
    }
    ++role;
  }
  for (const YamlNode& limit : root_.find("limits")->items)
    limits.push_back({texts(limit.find("when")), limit.find("impossible") != nullptr,
                      texts(limit.find("waives")), text(limit, "warning"), text(limit, "refusal")});
}

std::vector<std::string> Book::entries(std::string_view name) const {
  return texts(root_.find(name));
}

bool Book::possible(const Plan& plan) const {
  const std::set<const Recipe*> distinct(plan.recipes.begin(), plan.recipes.end());
  return distinct.size() == plan.recipes.size() &&
         std::ranges::none_of(limits,
                              [&](const Limit& one) { return one.impossible && plan.meets(one); });
}

const Recipe* Book::draw(Role role, Dice& random) const {
  const auto range = std::ranges::equal_range(recipes, role, {}, &Recipe::role);
  return &range[random.between(0, std::ssize(range) - 1)];
}

Plan Book::random_plan(Dice& random, size_t blocks) const {
  while (true) {
    Plan plan{{draw(Role::handler, random), draw(Role::source, random)}, random.next() % 1'000'000};
    for (size_t i = 0; i < blocks; ++i) plan.recipes.push_back(draw(Role::block, random));
    for (size_t i = 0; i < kSteps; ++i) plan.recipes.push_back(draw(Role::step, random));
    plan.recipes.push_back(draw(Role::target, random));
    if (possible(plan)) return plan;
  }
}

// Greedy: each plan starts from a pair that has not met, and takes the recipes that add most pairs.
std::vector<Plan> Book::all_pairs(uint64_t seed) const {
  Dice random{seed};
  std::vector<std::vector<bool>> met(recipes.size(), std::vector<bool>(recipes.size()));
  const auto gain = [&](const Plan& plan, const Recipe* one) {
    return std::ranges::count_if(plan.recipes, [&](const Recipe* other) {
      return other->role != one->role && !met[one->number][other->number];
    });
  };
  const auto containing = [&](const Recipe& a, const Recipe& b) -> std::optional<Plan> {
    for (int tries = 0; tries < 100; ++tries) {
      Plan plan = random_plan(random, 1);
      for (const Recipe* const one : {&a, &b})
        *std::ranges::find(plan.recipes, one->role, &Recipe::role) = one;
      if (possible(plan)) return plan;
    }
    return std::nullopt;
  };
  std::vector<Plan> out;
  for (const Recipe& a : recipes) {
    for (const Recipe& b : recipes) {
      if (a.role == b.role || met[a.number][b.number]) continue;
      std::optional<Plan> plan = containing(a, b);
      if (!plan) continue;
      for (const Recipe*& place : plan->recipes) {
        for (int i = 0; i < kCandidates && place != &a && place != &b; ++i) {
          const Recipe* const before = std::exchange(place, draw(place->role, random));
          if (gain(*plan, place) <= gain(*plan, before) || !possible(*plan)) place = before;
        }
      }
      for (const Recipe* const one : plan->recipes)
        for (const Recipe* const other : plan->recipes) met[one->number][other->number] = true;
      out.push_back(std::move(*plan));
    }
  }
  return out;
}

Plan Book::plan_of(const std::string& names) const {
  Plan plan;
  std::istringstream words(names);
  words >> plan.seed;
  for (std::string name; words >> name;) {
    const auto found = std::ranges::find(recipes, name, &Recipe::name);
    if (found == recipes.end()) throw std::runtime_error("no recipe '" + name + "'");
    plan.recipes.push_back(&*found);
  }
  return plan;
}

std::vector<Plan> Book::simpler(const Plan& plan) const {
  std::vector<Plan> out;
  for (size_t i = 0; i < plan.recipes.size(); ++i) {
    Plan other = plan;
    const Role role = plan.recipes[i]->role;
    if (role == Role::step || role == Role::block) {
      other.recipes.erase(other.recipes.begin() + static_cast<ptrdiff_t>(i));
    } else {
      other.recipes[i] = &*std::ranges::find(recipes, role, &Recipe::role);
    }
    if (other.recipes != plan.recipes && possible(other)) out.push_back(std::move(other));
  }
  return out;
}

}  // namespace drom::combination
