#include "files/target.hpp"

namespace drom::file {
namespace {

bool leads_away(std::string_view folder) {
  return folder.starts_with('/') || folder == ".." || folder.starts_with("../") ||
         folder.find("/../") != std::string_view::npos || folder.ends_with("/..");
}

std::string without_end_slash(std::string_view text) {
  while (text.size() > 1 && text.ends_with('/')) text.remove_suffix(1);
  return std::string(text);
}

Result<ExpressionPtr> compiled(std::string_view option, std::string_view text) {
  ExpressionError error;
  ExpressionPtr out = compile_expression("simple", text, ExpressionUse::value, error);
  if (!out)
    return Error(ErrorKind::config, std::string(option) + ": " + error.what, error.hint,
                 error.cause);
  out->written_as.names_file = true;
  return out;
}

}  // namespace

Result<Target> Target::parse(std::string_view option, std::string_view text, bool data) {
  Target out;
  std::string folder = without_end_slash(text);
  const size_t dynamic = data ? std::string_view::npos : text.find("${");
  if (dynamic != std::string_view::npos) {
    const size_t slash = text.substr(0, dynamic).rfind('/');
    const size_t split = slash == std::string_view::npos ? 0 : slash + 1;
    folder = without_end_slash(text.substr(0, split));
    Result<ExpressionPtr> rest = compiled(option, text.substr(split));
    if (!rest) return rest.error();
    out.rest_ = std::move(*rest);
  }
  if (leads_away(folder)) {
    if (data)
      return Error(ErrorKind::rejected, std::string(option) + " leads out of the directory");
    out.elsewhere_ = std::move(folder);
    return out;
  }
  if (folder.empty()) return out;
  Result<std::string> name = safe_name(folder);
  if (!name)
    return Error(ErrorKind::config, std::string(option) + ": " + name.error().what,
                 name.error().hint);
  out.beside_ = std::move(*name);
  return out;
}

Result<Spot> Target::spot(const Spot& file, const FolderPtr& outside, const Exchange& exchange,
                          const EvalScope& scope, From from) const {
  const std::string folder(folder_of(file.name));
  if (!rest_) {
    // An outside target reproduces the file's subfolders; an adjacent one is already inside them.
    if (!elsewhere_.empty()) return Spot{outside, file.name};
    return Spot{file.directory, joined(joined(folder, beside_), base_of(file.name))};
  }
  Result<Value> value = rest_->evaluate(exchange, scope);
  if (!value) return value.error();
  std::string name = value->to_text();
  // ${file:parent}/... is beside the file, however the endpoint names its directory.
  const std::string parent = std::string(exchange.message.headers.text("CamelFileParent")) + "/";
  const bool beside = parent.size() > 1 && name.starts_with(parent);
  if (beside) name.erase(0, parent.size());
  Result<std::string> safe = safe_name(name);
  if (!safe) return safe.error();
  if (!elsewhere_.empty()) return Spot{outside, std::move(*safe)};
  const std::string below = joined(beside_, *safe);
  return Spot{file.directory,
              beside || from == From::folder_of_file ? joined(folder, below) : below};
}

}  // namespace drom::file
