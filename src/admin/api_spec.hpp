// The operations of the admin API and their JSON, as one table. It checks requests and gives the
// OpenAPI document. Pure; any thread.
#pragma once

#include "admin/api.hpp"

namespace drom::admin {

// An error that the API answers with this status and stable code.
Error problem(uint16_t status, std::string code, std::string message, std::string hint = {});
ApiReply to_reply(const Error& error);

// The fields of a request that fits its operation: of the query of a GET, or the body of a POST.
class Arguments {
 public:
  static Result<Arguments> of(const ApiRequest& request);

  bool has(std::string_view name) const { return fields_.find(name) != nullptr; }
  std::string text(std::string_view name) const;
  std::optional<int64_t> number(std::string_view name) const;
  // An error if it is not from 1 to `most`.
  Result<size_t> limit(std::string_view name, size_t usual, size_t most) const;
  std::optional<WallTime> time(std::string_view name) const;
  bool flag(std::string_view name) const;
  Arguments part(std::string_view name) const;
  const Object& fields() const { return fields_; }

 private:
  Object fields_;
};

Value openapi_document();

}  // namespace drom::admin
