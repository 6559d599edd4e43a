#include "spi/load/fast_paths.hpp"

#include "config/option_value.hpp"

namespace drom {

const FastPaths& FastPaths::of(BuildContext& context) {
  return context.shared<FastPaths>([&] {
    const std::string text = resolved_property(context.properties(), kProperty).value_or("true");
    const std::optional<bool> on = parse_boolean(text);
    if (!on)
      context.diagnostics().error("E0212", {}, std::string(kProperty) + " is '" + text + "'",
                                  "write true or false");
    return std::make_shared<FastPaths>(on.value_or(false));
  });
}

}  // namespace drom
