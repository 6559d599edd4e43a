#include "eip/merge_by_name.hpp"

#include <set>

#include "config/option_value.hpp"
#include "drom/base/json.hpp"

namespace drom {
namespace {

// JSON text is embedded as a document. "12" stays a text unless its sender declares it as JSON.
Value document_of(Message& message) {
  const std::string_view text = trimmed(message.body.letters());
  const bool declared = message.has_its_own_body() &&
                        message.headers.text("Content-Type").find("json") != std::string::npos;
  if (declared || text.starts_with('{') || text.starts_with('['))
    if (Result<Value> parsed = parse_json(text)) return std::move(*parsed);
  return std::move(message.body);
}

}  // namespace

MergeByName::MergeByName(std::vector<std::string> names) {
  for (std::string& name : names) fields_.push_back({.name = std::move(name)});
}

void MergeByName::add(size_t index, Exchange& branch) {
  Field& field = fields_[index];
  if (branch.failed()) {
    field.error = branch.error->what;
  } else if (branch.handled) {
    field.error = branch.caught ? branch.caught->what : "an error handler has ended the branch";
  } else {
    field.error.reset();
    field.value = document_of(branch.message);
  }
}

void MergeByName::finish(Exchange& original) {
  Object body;
  Object errors;
  List missing;
  for (Field& field : fields_) {
    body.append(field.name, std::move(field.value));
    if (!field.error) continue;
    missing.emplace_back(field.name);
    errors.append(field.name, std::move(*field.error));
  }
  original.message.body = std::move(body);
  original.message.answer = true;
  original.message.headers.set("Content-Type", "application/json");
  original.properties.set("CamelMissingBranches", std::move(missing));
  original.properties.set("CamelBranchErrors", std::move(errors));
}

std::string MergeByName::name_of(std::string_view uri) {
  uri = uri.substr(0, uri.find('?'));
  uri.remove_prefix(uri.find(':') + 1);
  if (uri.starts_with("//")) uri.remove_prefix(2);
  return std::string(uri.substr(uri.substr(0, uri.find('/')).rfind('@') + 1));
}

Result<void> MergeByName::check(const std::vector<std::string>& names) {
  std::set<std::string_view> seen;
  for (const std::string& name : names) {
    if (!name.empty() && seen.insert(name).second) continue;
    return Error(ErrorKind::config,
                 name.empty() ? "branch " + std::to_string(seen.size() + 1) + " has no name"
                              : "two branches are called " + in_quotes(name),
                 "MergeByName needs an `id` on each step of a multicast, and recipients with "
                 "different paths");
  }
  return {};
}

}  // namespace drom
