#include "sql/send_keeper.hpp"

#include "base/text.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/placement.hpp"

namespace drom::sql {
namespace {

constexpr size_t kNameMax = 24;  // with its prefix and the names of its indexes, the table must fit

// It names a table, so it must never change.
std::string default_outbox(const std::string& data_source) {
  std::string out = ascii_lower(data_source.substr(0, kNameMax));
  std::ranges::replace_if(out, [](char c) { return !is_letter_or_digit(c); }, '_');
  return out + "_sends";
}

}  // namespace

void keep_sends(const std::string& name, Database& database, const Config& config,
                BuildContext& context) {
  const std::string& written = config.text("outbox");
  if (written == "none") return;
  const auto* const keeper = context.registry().find<SendKeeper>(SendKeeper::kName);
  if (!keeper) {
    if (!written.empty())
      context.diagnostics().error("E0409", config.where("outbox"),
                                  "this program has no outbox connector",
                                  "leave the option out, or call register_builtin()");
    return;
  }
  if (!written.empty()) {
    SendTargets::of(context).offer(name, nullptr);
    return keeper->keep(name, written, config.where("outbox"), database, context);
  }
  SendTargets::of(context).offer(name, [keeper, name, where = config.where(), &database, &context] {
    const Placement::Building bean(context, Placement::Kind::bean, name, where);
    keeper->keep(name, default_outbox(name), where, database, context);
  });
}

}  // namespace drom::sql
