// The first line is a jq program, the rest a document. The engine's own evaluator declines them, or
// gives outputs that are JSON, in bounded time.
#include <cstdint>

#include "drom/base/assert.hpp"
#include "drom/base/json.hpp"
#include "languages/jq/direct/program.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t line = std::min(input.find('\n'), input.size());
  const auto program = drom::jq::direct::Program::compile(input.substr(0, line));
  if (!program) return 0;
  const auto echo = [](std::string_view, std::string_view name) { return drom::Value(name); };
  for (const std::string_view text :
       {input.substr(std::min(line + 1, input.size())),
        std::string_view(R"({"a":[{"b":1,"c":"x"},{"b":2.50},null,true],"d":{"e":{"f":[]}}})")}) {
    const drom::Result<drom::Value> document = drom::read_json(text);
    const auto outputs = document ? program->outputs(*document, echo, 5000) : std::nullopt;
    if (!outputs) continue;
    for (const drom::Value& output : *outputs)
      DROM_ASSERT(drom::parse_json(drom::to_json(output), drom::kJsonDepthMax + 1).ok());
  }
  return 0;
}
