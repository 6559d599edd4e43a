// A URI with ${...}, parsed once into literals and expressions and filled in per message. Values
// are escaped for their position, so that data cannot become syntax. Immutable; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/spi/build_context.hpp"

namespace drom {

// The part before the first colon; empty when there is none.
std::string_view scheme_of(std::string_view uri);

class UriTemplate {
 public:
  // `parameters` are appended as a query, placeholders resolved. nullopt: reported.
  static std::optional<UriTemplate> compile(std::string_view uri,
                                            const std::vector<OptionText>& parameters,
                                            const Location& where, BuildContext& context);

  // As written, without options; the same for every message.
  const std::string& text() const { return text_; }
  // The scheme as written; empty when an expression decides it.
  std::string_view scheme() const { return scheme_; }
  // True if an expression appears before the options.
  bool fills_path() const { return fills_path_; }
  // True if an expression appears in the value of this option.
  bool fills_option(std::string_view name) const;
  // True if a value can choose the server; else it stays within the path or query of a written one.
  bool chooses_server() const;
  struct Notes {
    struct Secret {
      std::string_view option, expression;
      std::string value;
    };
    std::vector<Secret> secrets;  // that the message has filled in
  };
  // Fails with `rejected` if a value escapes its folder, or with the error of an expression.
  Result<std::string> fill(const Exchange& exchange, const EvalScope& scope,
                           Notes* notes = nullptr) const;
  // From here on, a value in the path of a URL stays within its segment. Load time.
  void escape_slashes() { escapes_slashes_ = true; }
  // A whole URI from the message can be one of this component. Load time.
  void allow(const ComponentInfo& component);

 private:
  enum class Place : uint8_t { start, url, path, host, url_path, query };
  // The characters to escape in a value at this position.
  static std::string_view separators(Place place);
  static Place place_of(std::string_view before);
  static std::string_view option_of(std::string_view before);
  struct Piece {
    std::string literal;
    ExpressionPtr expression;  // null: literal
    Place place = Place::path;
    std::string secret_option = {};  // that the expression fills; `literal` is then its text
  };
  static Result<void> report_odd_value(const Piece& piece, const Value& value,
                                       std::string_view before, const EvalScope& scope);
  bool keeps_query(std::string_view url) const;
  std::string join(std::string address, std::string_view options) const;

  std::vector<Piece> pieces_;
  size_t first_option_ = SIZE_MAX;  // the piece that begins with the written `?`
  std::string text_;
  std::string scheme_;
  size_t dots_ = 0;  // ".." segments in the template itself
  bool fills_path_ = false;
  bool escapes_slashes_ = false;
  std::vector<std::string> filled_;       // options that contain an expression
  std::vector<std::string> url_options_;  // that a whole URL can bring
};

}  // namespace drom
