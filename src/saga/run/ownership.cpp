#include "saga/run/ownership.hpp"

#include "durable/bucket_owner.hpp"
#include "durable/stored_message.hpp"

namespace drom::saga {
namespace {

bool is_numbered(std::string_view route) {
  constexpr std::string_view kPrefix = "route";
  return route.starts_with(kPrefix) &&
         route.find_first_not_of("0123456789", kPrefix.size()) == std::string_view::npos;
}

}  // namespace

void Ownership::add(const SagaStep& block) {
  if (!is_numbered(block.route)) names_.insert(block.route);
  block_routes_.insert(block.route);
  block_keys_.insert({"", block.compensation_key, block.completion_key});
}

void Ownership::resolve() {
  for (const std::string& route : block_routes_) {
    const std::vector<std::string> sources = graph_.origin_names(route);
    block_sources_.insert(sources.begin(), sources.end());
    if (sources.empty() || !is_numbered(route)) continue;
    Exchange carrier;
    carrier.key = sources.front();
    if (Result<std::string> bytes = durable::store_message(carrier))
      marks_[route] = durable::blob(std::move(*bytes));
  }
}

Value Ownership::mark_of(const std::string& route) const {
  const auto found = marks_.find(route);
  return found == marks_.end() ? Value() : found->second;
}

bool Ownership::may_own(const std::string& name, bool is_block) const {
  return names_.contains(name) || (is_block && !block_routes_.empty() && is_numbered(name));
}

bool Ownership::owns(const Record& record) const {
  const std::string& name = record.address.name;
  if (names_.contains(name)) return true;
  if (!may_own(name, record.is_block())) return false;
  if (const Result<Exchange> mark = durable::restore_message(record.options.raw()))
    return block_sources_.contains(mark->key);
  // An older version has left no mark.
  const auto declared = [this](const StepText& step) {
    return block_keys_.contains(step.target(Call::compensation)) &&
           block_keys_.contains(step.target(Call::completion));
  };
  return block_routes_.contains(name) || std::ranges::all_of(record.definition->steps, declared);
}

std::string Ownership::condition(const sql::Syntax& syntax, Rows rows, List& params) const {
  std::string list;
  for (const std::string& name : names_)
    list += (list.empty() ? "" : ", ") + bind_text(syntax, name, params);
  std::string out = list.empty() ? "1 = 0" : "name IN (" + list + ")";
  if (rows == Rows::blocks && !block_routes_.empty())
    out += " OR (definition = '' AND name LIKE 'route%')";
  return "(" + out + ")";
}

std::string Ownership::fingerprint() const {
  std::string all;
  for (const std::string& name : names_) all += name + '\n';
  for (const std::string& source : block_sources_) all += source + '\n';
  return std::to_string(durable::stable_hash(all));
}

std::string bind_text(const sql::Syntax& syntax, const std::string& text, List& params) {
  params.emplace_back(text);
  return syntax.cast("$" + std::to_string(params.size()), "text");
}

}  // namespace drom::saga
