#include "spi/exception_match.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/not_found.hpp"
#include "base/text.hpp"
#include "base/thrown.hpp"

namespace drom {
namespace {

using Kinds = uint16_t;

constexpr Kinds bit(ErrorKind kind) {
  return static_cast<Kinds>(1U << static_cast<unsigned>(kind));
}
constexpr Kinds kNoKind = 0;
constexpr Kinds kData = bit(ErrorKind::data);
constexpr Kinds kTransient = bit(ErrorKind::transient);
constexpr Kinds kTimeout = bit(ErrorKind::timeout);
constexpr Kinds kNotConnected = bit(ErrorKind::not_connected);
constexpr Kinds kRejected = bit(ErrorKind::rejected);
constexpr Kinds kDenied = bit(ErrorKind::denied);
constexpr Kinds kConfig = bit(ErrorKind::config);
constexpr Kinds kBug = bit(ErrorKind::bug);
constexpr Kinds kRetryable = kTransient | kTimeout | kNotConnected;
constexpr Kinds kAll = kRetryable | kData | kRejected | kDenied | kConfig | kBug;

// A condition on the error's type, in addition to its kind.
enum class TypeRule : uint8_t { any, sql, sql_constraint, sql_duplicate, sql_grammar, http };

struct JavaClass {
  std::string_view name;                   // simple name
  std::string_view parent;                 // simple name; Exception has none
  Kinds kinds = kNoKind;                   // the error kinds that this class catches
  ErrorKind thrown = ErrorKind::rejected;  // kind when a route throws it
  TypeRule rule = TypeRule::any;
};

// Parents before children. A class catches its descendants too.
constexpr std::array kClasses = {
    JavaClass{"Throwable", "", kAll, ErrorKind::rejected},
    JavaClass{"Exception", "Throwable", kAll, ErrorKind::rejected},
    JavaClass{"RuntimeException", "Exception", kData | kRejected | kDenied | kBug | kConfig},
    JavaClass{"IOException", "Exception", kRetryable, ErrorKind::transient},
    JavaClass{"FileNotFoundException", "IOException", kNoKind, ErrorKind::rejected},
    JavaClass{"SocketException", "IOException", kNotConnected, ErrorKind::not_connected},
    JavaClass{"ConnectException", "SocketException", kNotConnected, ErrorKind::not_connected},
    JavaClass{"NoRouteToHostException", "SocketException", kNotConnected, ErrorKind::not_connected},
    JavaClass{"UnknownHostException", "IOException", kNotConnected, ErrorKind::not_connected},
    JavaClass{"SocketTimeoutException", "IOException", kTimeout, ErrorKind::timeout},
    JavaClass{"HttpTimeoutException", "IOException", kTimeout, ErrorKind::timeout},
    JavaClass{"TimeoutException", "Exception", kTimeout, ErrorKind::timeout},
    JavaClass{"SQLException", "Exception", kAll, ErrorKind::rejected, TypeRule::sql},
    JavaClass{"SQLTransientException", "SQLException", kRetryable, ErrorKind::transient,
              TypeRule::sql},
    JavaClass{"SQLIntegrityConstraintViolationException", "SQLException", kAll, ErrorKind::rejected,
              TypeRule::sql_constraint},
    // Spring's, which Camel's sql: throws.
    JavaClass{"DataAccessException", "RuntimeException", kAll, ErrorKind::rejected, TypeRule::sql},
    JavaClass{"DataIntegrityViolationException", "DataAccessException", kAll, ErrorKind::rejected,
              TypeRule::sql_constraint},
    JavaClass{"DuplicateKeyException", "DataIntegrityViolationException", kAll, ErrorKind::rejected,
              TypeRule::sql_duplicate},
    JavaClass{"BadSqlGrammarException", "DataAccessException", kAll, ErrorKind::rejected,
              TypeRule::sql_grammar},
    JavaClass{"TransientDataAccessException", "DataAccessException", kRetryable,
              ErrorKind::transient, TypeRule::sql},
    JavaClass{"ConcurrencyFailureException", "TransientDataAccessException", kTransient,
              ErrorKind::transient, TypeRule::sql},
    JavaClass{"CannotAcquireLockException", "ConcurrencyFailureException", kTransient,
              ErrorKind::transient, TypeRule::sql},
    JavaClass{"DeadlockLoserDataAccessException", "ConcurrencyFailureException", kTransient,
              ErrorKind::transient, TypeRule::sql},
    JavaClass{"QueryTimeoutException", "TransientDataAccessException", kTimeout, ErrorKind::timeout,
              TypeRule::sql},
    JavaClass{"CannotGetJdbcConnectionException", "DataAccessException", kNotConnected,
              ErrorKind::not_connected},
    JavaClass{"IllegalArgumentException", "RuntimeException", kData, ErrorKind::data},
    JavaClass{"NumberFormatException", "IllegalArgumentException", kNoKind, ErrorKind::data},
    JavaClass{"IllegalStateException", "RuntimeException", kBug},
    JavaClass{"RejectedExecutionException", "RuntimeException", kNoKind},
    JavaClass{"ThrottlerRejectedExecutionException", "RejectedExecutionException", kNoKind},
    JavaClass{"CallNotPermittedException", "RuntimeException", kNoKind},
    JavaClass{"BulkheadFullException", "RuntimeException", kNoKind},
    JavaClass{"NullPointerException", "RuntimeException", kNoKind},
    JavaClass{"IndexOutOfBoundsException", "RuntimeException", kNoKind},
    JavaClass{"ArrayIndexOutOfBoundsException", "IndexOutOfBoundsException", kNoKind},
    JavaClass{"UnsupportedOperationException", "RuntimeException", kNoKind},
    JavaClass{"JsonProcessingException", "IOException", kData, ErrorKind::data},
    JavaClass{"JsonParseException", "JsonProcessingException", kData, ErrorKind::data},
    JavaClass{"CamelException", "Exception", kNoKind},
    JavaClass{"CamelExchangeException", "CamelException", kNoKind},
    JavaClass{"ValidationException", "CamelExchangeException", kData, ErrorKind::data},
    JavaClass{"SchemaValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"NoXmlBodyValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"NoXmlHeaderValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"JsonValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"NoJsonBodyValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"NoJsonHeaderValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"PredicateValidationException", "ValidationException", kNoKind, ErrorKind::data},
    JavaClass{"InvalidPayloadException", "CamelExchangeException", kData, ErrorKind::data},
    JavaClass{"ExchangeTimedOutException", "CamelExchangeException", kTimeout, ErrorKind::timeout},
    JavaClass{"ClosedCorrelationKeyException", "CamelExchangeException", kNoKind},
    JavaClass{"MessageRejectedException", "CamelExchangeException", kNoKind},
    JavaClass{"RollbackExchangeException", "CamelExchangeException", kNoKind},
    JavaClass{"RuntimeCamelException", "RuntimeException", kNoKind},
    JavaClass{"CamelExecutionException", "RuntimeCamelException", kNoKind},
    JavaClass{"TypeConversionException", "RuntimeCamelException", kData, ErrorKind::data},
    JavaClass{"ExpressionEvaluationException", "RuntimeCamelException", kData, ErrorKind::data},
    JavaClass{"HttpOperationFailedException", "CamelException", kTransient | kRejected | kDenied,
              ErrorKind::rejected, TypeRule::http},
};

struct KindName {
  std::string_view name;
  Kinds kinds;
};
constexpr std::array kKindNames = {
    KindName{"data", kData},           KindName{"transient", kTransient},
    KindName{"timeout", kTimeout},     KindName{"not_connected", kNotConnected},
    KindName{"rejected", kRejected},   KindName{"denied", kDenied},
    KindName{"config", kConfig},       KindName{"bug", kBug},
    KindName{"retryable", kRetryable},
};

// The types that steps and connectors give their errors, where no kind matches them already.
constexpr std::array kRaisedTypes = {"BulkheadFullException",
                                     "CallNotPermittedException",
                                     "ClosedCorrelationKeyException",
                                     "EvaluationAborted",
                                     "ExecException",
                                     "JsonValidationException",
                                     "MessageRejectedException",
                                     "NoJsonBodyValidationException",
                                     "NoJsonHeaderValidationException",
                                     "NoSuchEndpointException",
                                     "NoXmlBodyValidationException",
                                     "NoXmlHeaderValidationException",
                                     "PredicateValidationException",
                                     "RollbackExchangeException",
                                     "SagaConflict",
                                     "SchemaValidationException",
                                     "SendFailedException",
                                     "SimpleAssertionException",
                                     "StatusRuntimeException",
                                     "ThrottlerRejectedExecutionException",
                                     "UnknownTicket",
                                     "no_responders",
                                     "not_found"};

std::string_view simple_name(std::string_view name) {
  const size_t dot = name.find_last_of(".$");
  return dot == std::string_view::npos ? name : name.substr(dot + 1);
}

const JavaClass* find_class(std::string_view name) {
  const std::string_view simple = simple_name(name);
  for (const JavaClass& entry : kClasses)
    if (entry.name == simple) return &entry;
  return nullptr;
}

// SQLSTATE: five digits or capitals, at least one digit. The codes of guesses look alike.
bool is_sqlstate(std::string_view type) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto allowed = [&](char c) { return digit(c) || (c >= 'A' && c <= 'Z'); };
  return type.size() == 5 && !type.starts_with("E08") &&
         std::all_of(type.begin(), type.end(), allowed) &&
         std::any_of(type.begin(), type.end(), digit);
}

// MySQL has one SQLSTATE for all constraints; only the message identifies a duplicate.
bool is_duplicate(const Error& error) {
  const std::string& type = error.type;
  return type == "23505" || type == "SQLITE_CONSTRAINT_UNIQUE" ||
         type == "SQLITE_CONSTRAINT_PRIMARYKEY" ||
         // lint: allow(error-wording) MySQL's `Duplicate entry`, which a SIGNAL can have too
         (type == "23000" && error.what.find("Duplicate entry") != std::string::npos);
}

bool fits(TypeRule rule, const Error& error) {
  const std::string_view type = error.type;
  switch (rule) {
    case TypeRule::any: return true;
    case TypeRule::sql: return is_sqlstate(type) || has_prefix_ignoring_case(type, "sqlite");
    case TypeRule::sql_constraint:
      return (is_sqlstate(type) && type.substr(0, 2) == "23") ||
             has_prefix_ignoring_case(type, "sqlite_constraint");
    case TypeRule::sql_duplicate: return is_duplicate(error);
    case TypeRule::sql_grammar: return is_sqlstate(type) && type.substr(0, 2) == "42";
    case TypeRule::http: return has_prefix_ignoring_case(type, "http");
  }
  return false;
}

// Steps from `type` up to `ancestor`, both in the table.
std::optional<int> climb(const JavaClass* type, const JavaClass* ancestor) {
  for (int steps = 0; type; ++steps, type = find_class(type->parent))
    if (type == ancestor) return steps;
  return std::nullopt;
}

int depth(const JavaClass* entry) {
  int out = 0;
  for (entry = find_class(entry->parent); entry; entry = find_class(entry->parent)) ++out;
  return out;
}

bool same_class(std::string_view a, std::string_view b) {
  if (a == b) return true;
  // A simple name on one side is enough; two different full names are different classes.
  const bool qualified_a = a.find('.') != std::string_view::npos;
  const bool qualified_b = b.find('.') != std::string_view::npos;
  return qualified_a != qualified_b && simple_name(a) == simple_name(b);
}

constexpr int kFarthest = 100;

}  // namespace

std::optional<int> exception_distance(std::string_view written, const Error& error) {
  if (error.kind == ErrorKind::cancelled || written.empty()) return std::nullopt;
  if (!error.type.empty() && same_class(written, error.type)) return 0;
  for (const KindName& entry : kKindNames)
    if (entry.name == written)
      return (entry.kinds & bit(error.kind)) ? std::optional(kFarthest / 2) : std::nullopt;
  if (const std::optional<int> bases = class_distance(written, error)) return bases;

  const JavaClass* const wanted = find_class(written);
  if (!wanted) return std::nullopt;
  // A thrown class of the table matches by its ancestors alone.
  if (const JavaClass* type = error.type.empty() ? nullptr : find_class(error.type))
    return climb(type, wanted);
  if (!(wanted->kinds & bit(error.kind)) || !fits(wanted->rule, error)) return std::nullopt;
  return kFarthest - depth(wanted);
}

ErrorKind kind_of_exception(std::string_view class_name) {
  for (int kind = 0; kind <= static_cast<int>(ErrorKind::bug); ++kind)
    if (to_string(static_cast<ErrorKind>(kind)) == class_name) return static_cast<ErrorKind>(kind);
  const JavaClass* const entry = find_class(class_name);
  return entry ? entry->thrown : ErrorKind::rejected;
}

bool can_match_an_error(std::string_view written, std::span<const std::string> thrown) {
  const JavaClass* const entry = find_class(written);
  if ((entry && entry->kinds != kNoKind) || written.find("::") != std::string_view::npos ||
      std::ranges::count(kKindNames, written, &KindName::name) > 0)
    return true;
  const auto matches = [&](std::string_view type) {
    Error error(kind_of_exception(type), "");
    error.type = type;
    return matches_exception(written, error);
  };
  return std::ranges::any_of(kRaisedTypes, matches) || std::ranges::any_of(thrown, matches);
}

std::vector<std::string> error_kind_names() {
  std::vector<std::string> out = {std::string(kNotFound)};
  for (const KindName& entry : kKindNames) out.emplace_back(entry.name);
  return out;
}

std::vector<std::string> exception_class_names() {
  std::vector<std::string> out(kRaisedTypes.begin(), kRaisedTypes.end());
  for (const JavaClass& entry : kClasses) out.emplace_back(entry.name);
  return out;
}

}  // namespace drom
