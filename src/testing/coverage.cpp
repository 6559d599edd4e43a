#include "testing/coverage.hpp"

#include <filesystem>

#include "spi/trace/observer.hpp"

namespace drom::text_test {
namespace {

// One name for all paths to a file. Empty for what the user has not written, as a built-in kamelet.
std::string identity_of_file(std::string file) {
  constexpr std::string_view kInline = " (inline)";
  if (file.ends_with(kInline)) file.resize(file.size() - kInline.size());
  std::error_code missing;
  return std::filesystem::canonical(file, missing).string();
}

// A saga decides its waits and branches without running a step, so they have no spans.
std::vector<bool> places_without_spans(const std::deque<StepPlace>& places) {
  std::vector<bool> out(places.size());
  for (const StepPlace& place : places) {
    const bool decided = place.traits.role == StepRole::saga_decision;
    if (decided) out[place.index] = true;
    if (!decided && (!place.apart || place.traits.role != StepRole::saga_step)) continue;
    for (const StepPlace* up = place.parent; up && up->traits.role != StepRole::saga;
         up = up->parent)
      out[up->index] = true;
  }
  return out;
}

}  // namespace

std::vector<bool> countable_steps(const std::deque<StepPlace>& places) {
  std::vector<bool> out = places_without_spans(places);
  for (const StepPlace& place : places)
    out[place.index] = !out[place.index] && place.level == SpanLevel::step && place.where.file &&
                       place.where.line > 0 && !(place.apart && place.name == "group");
  return out;
}

std::string line_of(const StepPlace& place) {
  if (!place.where.file) return {};
  return std::filesystem::path(*place.where.file).lexically_normal().string() + ":" +
         std::to_string(place.where.line);
}

void Coverage::add(const std::deque<StepPlace>& places, std::vector<bool> ran) {
  ran.resize(places.size());
  // Children follow their parents. A step that has not ended was reached if a child was.
  for (size_t i = places.size(); i-- > 0;)
    if (ran[i] && places[i].parent) ran[places[i].parent->index] = true;
  const std::vector<bool> countable = countable_steps(places);
  std::map<std::string, std::string> files;
  for (const StepPlace& place : places) {
    if (!countable[place.index]) continue;
    const auto [file, is_new] = files.try_emplace(*place.where.file);
    if (is_new) file->second = identity_of_file(file->first);
    if (file->second.empty()) continue;
    add({file->second, place.where.line, place.where.column, place.apart ? place.id : place.name},
        {line_of(place) + "  " + place.name + (place.label.empty() ? "" : " ") + place.label,
         ran[place.index]});
  }
}

void Coverage::add(const Coverage& other) {
  for (const auto& [key, entry] : other.steps_) add(key, entry);
}

void Coverage::add(const Key& key, const Entry& entry) {
  Entry& known = steps_.try_emplace(key, entry).first->second;
  known.reached = known.reached || entry.reached;
}

std::vector<std::string> Coverage::unreached() const {
  std::vector<std::string> out;
  for (const auto& [key, entry] : steps_)
    if (!entry.reached) out.push_back(entry.text);
  return out;
}

}  // namespace drom::text_test
