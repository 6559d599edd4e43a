// Remembers the URIs that steps have put into an exchange as constants. The author of the route
// chose these, so dynamic_targets.hpp trusts them. Event loop thread.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct WrittenTargets {
  // The value of the option `expression` of `spec`, if it is a constant that begins like a URI.
  static std::shared_ptr<WrittenTargets> of(const StepSpec& spec, const Config& config,
                                            BuildContext& context);
  static void note(Exchange& exchange, const std::shared_ptr<WrittenTargets>& written);
  static bool has(const Exchange& exchange, std::string_view uri, std::string_view delimiter);

  std::string text;
};

// The text of a `simple` expression with its placeholders resolved; nullopt for other languages.
std::optional<std::string> simple_text(const StepSpec& spec, BuildContext& context);

// Cuts at `delimiter` outside of ${...}, trims, and drops empty pieces. "" never cuts.
std::vector<std::string_view> cut_uris(std::string_view text, std::string_view delimiter);

// Removes `NAME=` from the start of a recipient and returns the name; "" if there is none.
std::string_view take_recipient_name(std::string_view& recipient);

// True if `text` begins with a scheme and a colon.
bool begins_like_uri(std::string_view text);

}  // namespace drom
