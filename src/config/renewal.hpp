// Lets an option follow the {{secret:...}} that it was written with. Validation keeps the written
// text of such an option, and the engine's properties resolve it again.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "drom/config/config.hpp"

namespace drom {

struct Renewed {
  std::vector<std::string> texts;
  bool by_command = false;  // a program was run
};

// Implemented by a PropertySource whose vaults can be read again. Any thread.
class Renewable {
 public:
  // Names and written values of the options of a URI that read a vault, or have ?nested=false.
  using UriOrigins = std::vector<std::pair<std::string, std::string>>;

  // Null if the source is not renewable.
  static const Renewable* of(const PropertySource& source) {
    return dynamic_cast<const Renewable*>(&source);
  }

  virtual ~Renewable() = default;
  // Blocks. Reads each entry once, so the fields of one entry fit together. An entry that has
  // become empty or absent is an error, also if its placeholder has a default.
  virtual Result<Renewed> resolve_anew(std::span<const std::string> written) const = 0;
  // A URI is resolved before its options are validated, so their origins are kept by its result.
  virtual void note_origins(const std::string& uri, UriOrigins origins) const = 0;
  virtual UriOrigins origins_of(const std::string& uri) const = 0;
  // The value of an option that is marked as secret, so that errors and the log can mask it.
  virtual void note_secret_option(const std::string& value) const = 0;
};

// True if `source` is renewable and resolving `written` reads a vault, also through a property.
bool reads_vault(std::string_view written, const PropertySource& source);

// The written text of a text option that reads a vault; empty for other options.
std::string origin_of(const Config& config, std::string_view name);

// Gives the options from the query of the resolved `uri` their placeholders back.
void restore_origins(const std::string& uri, const PropertySource& source,
                     std::vector<OptionText>& options);

}  // namespace drom
