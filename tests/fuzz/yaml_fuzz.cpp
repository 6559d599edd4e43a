// Any bytes are refused with a message or read; no message shows a control character, and every
// place in a message is inside of the text. Templates and kamelets expand within their limits.
#include <algorithm>
#include <cstdint>

#include "drom/app.hpp"
#include "drom/base/assert.hpp"
#include "dsl/yaml_reader.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const drom::Registry registry = [] {
    drom::Registry out;
    drom::register_builtin(out);
    return out;
  }();
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  drom::ContextSpec spec;
  drom::Diagnostics diagnostics;
  const bool fine = drom::read_yaml(text, "fuzz.yaml", registry, spec, diagnostics);
  DROM_ASSERT(fine == !diagnostics.has_errors());
  const auto lines = static_cast<uint32_t>(std::count(text.begin(), text.end(), '\n')) + 1;
  for (const drom::Diagnostic& item : diagnostics.items()) {
    DROM_ASSERT(!item.code.empty() && !item.what.empty());
    const bool embedded = item.where.file && *item.where.file != "fuzz.yaml";
    DROM_ASSERT(item.where.line >= 1 && (embedded || item.where.line <= lines));
  }
  for (const char c : diagnostics.render())
    DROM_ASSERT(c == '\n' || static_cast<unsigned char>(c) >= 0x20);
  if (spec.templates.empty()) return 0;
  drom::EngineOptions options;
  options.will_start = false;
  options.stub_schemes = registry.component_names();
  std::erase(options.stub_schemes, "kamelet");
  options.stub_schemes.emplace_back("*");
  drom::App app(std::move(options));
  app.engine().add(std::move(spec));
  app.build();
  return 0;
}
