// The health and reflection services. Names and numbers are those of their public protocols.
#include "codec/protobuf/proto_text.hpp"
#include "connectors/grpc/server.hpp"

namespace drom::grpc {
namespace {

constexpr protobuf::Options kLimits{.bytes_max = 1 << 16};
constexpr protobuf::Options kReplyLimits{.bytes_max = 1 << 30};

constexpr const char* kHealth = R"(
  service Health {
    rpc Check(HealthCheckRequest) returns (HealthCheckResponse);
    rpc Watch(HealthCheckRequest) returns (stream HealthCheckResponse);
  }
  message HealthCheckRequest { string service = 1; }
  message HealthCheckResponse {
    enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
    ServingStatus status = 1;
  })";

constexpr const char* kReflection = R"(
  service ServerReflection {
    rpc ServerReflectionInfo(stream ServerReflectionRequest)
        returns (stream ServerReflectionResponse);
  }
  message ServerReflectionRequest {
    string host = 1;
    oneof message_request {
      string file_by_filename = 3;
      string file_containing_symbol = 4;
      ExtensionRequest file_containing_extension = 5;
      string all_extension_numbers_of_type = 6;
      string list_services = 7;
    }
  }
  message ServerReflectionResponse {
    string valid_host = 1;
    ServerReflectionRequest original_request = 2;
    oneof message_response {
      FileDescriptorResponse file_descriptor_response = 4;
      ExtensionNumberResponse all_extension_numbers_response = 5;
      ListServiceResponse list_services_response = 6;
      ErrorResponse error_response = 7;
    }
  }
  message ExtensionRequest { string containing_type = 1; int32 extension_number = 2; }
  message FileDescriptorResponse { repeated bytes file_descriptor_proto = 1; }
  message ExtensionNumberResponse { string base_type_name = 1; repeated int32 extension_number = 2; }
  message ListServiceResponse { repeated ServiceResponse service = 1; }
  message ServiceResponse { string name = 1; }
  message ErrorResponse { int32 error_code = 1; string error_message = 2; })";

protobuf::Service own_service(const std::string& topic, const std::string& version,
                              const char* name, const char* text) {
  const std::string package = "grpc." + topic + "." + version;
  const Result<protobuf::CompiledText> file = protobuf::compile_text(
      "grpc/" + topic + "/" + version + "/" + topic + ".proto",
      [&](const std::string&) { return "syntax = 'proto3'; package " + package + ";" + text; });
  return *protobuf::Service::load(file->set, package + "." + name);
}

Value map_of(std::initializer_list<Object::Entry> entries) {
  Object out;
  for (const auto& [name, value] : entries) out.append(name, value);
  return out;
}

const Value& field(const Value& message, const char* name) {
  return *message.as_object()->find(name);
}

// The next request, if it has arrived. Ends the call after the last one, or at a bad one.
std::optional<Value> next_request(Call& call, const protobuf::Method& method) {
  if (!call.message) {
    if (call.drained()) call.finish();
    call.start(Call::kRead);
    return std::nullopt;
  }
  Result<Value> request = method.request.read(*std::exchange(call.message, {}), kLimits);
  if (request) return std::move(*request);
  call.finish({GRPC_STATUS_INVALID_ARGUMENT, excerpt(request.error().what)});
  return std::nullopt;
}

void reply(Call& call, const protobuf::Method& method, const Value& tree) {
  Result<std::string> bytes = method.reply.write(tree, kReplyLimits);
  if (!bytes) return call.finish({GRPC_STATUS_INTERNAL, excerpt(bytes.error().what)});
  call.write(std::move(*bytes));
  if (!method.reply.stream) call.close();
  call.start(Call::kSend);
}

// The empty name stands for the whole server.
std::string_view health_of(const Offers& offers, std::string_view service) {
  if (!service.empty() && !offers.contains(service)) return "SERVICE_UNKNOWN";
  for (const auto& [name, offer] : offers)
    if (!offer.serving && (service.empty() || service == name)) return "NOT_SERVING";
  return "SERVING";
}

struct HealthCall {
  void operator()() {
    if (call.closed() || call.sending()) return;
    if (!request) request = next_request(call, method);
    if (!request) return;
    const std::string_view now = health_of(offers, field(*request, "service").raw());
    if (now == "SERVICE_UNKNOWN" && !method.reply.stream)
      return call.finish({GRPC_STATUS_NOT_FOUND, "there is no such service"});
    if (std::exchange(told, now) != now) reply(call, method, map_of({{"status", now}}));
  }

  const Offers& offers;
  Call& call;
  const protobuf::Method& method;
  std::optional<Value> request = {};
  std::string_view told = {};
};

std::vector<std::string> files_for(const Object& request, const protobuf::Service& service) {
  if (const Value* const name = request.find("file_by_filename"))
    return service.file_named(name->to_text());
  if (const Value* const symbol = request.find("file_containing_symbol"))
    return service.file_of_symbol(symbol->to_text());
  const Value* const wanted = request.find("file_containing_extension");
  if (!wanted) return {};
  return service.file_of_extension(field(*wanted, "containing_type").to_text(),
                                   static_cast<int>(*field(*wanted, "extension_number").as_int()));
}

Object::Entry reflect(const Offers& offers, const Object& request) {
  List all;
  if (request.find("list_services")) {
    for (const auto& [name, offer] : offers) all.push_back(map_of({{"name", name}}));
    return {"list_services_response", map_of({{"service", all}})};
  }
  const Value* const type = request.find("all_extension_numbers_of_type");
  for (const auto& [name, offer] : offers) {
    if (const auto numbers = type ? offer.service.extension_numbers(type->to_text()) : std::nullopt)
      return {"all_extension_numbers_response",
              map_of({{"base_type_name", *type}, {"extension_number", *numbers}})};
    for (std::string& file : files_for(request, offer.service))
      all.emplace_back(Bytes(std::move(file)));
    if (!all.empty()) return {"file_descriptor_response", map_of({{"file_descriptor_proto", all}})};
  }
  return {"error_response",
          map_of({{"error_code", int{GRPC_STATUS_NOT_FOUND}}, {"error_message", "not found"}})};
}

}  // namespace

// A route that serves one of these services keeps it.
void offer_health(Offers& offers) {
  const protobuf::Service service = own_service("health", "v1", "Health", kHealth);
  const auto serve = [&offers](const std::shared_ptr<Call>& call, const protobuf::Method& method) {
    return HealthCall{offers, *call, method};
  };
  offers.emplace(service.name(), Offer{.service = service, .serve = serve, .needs_token = false});
}

void offer_reflection(Offers& offers) {
  const auto serve = [&offers](const std::shared_ptr<Call>& call, const protobuf::Method& method) {
    return [&offers, call, &method] {
      if (call->closed() || call->sending()) return;
      if (const std::optional<Value> request = next_request(*call, method))
        reply(*call, method,
              map_of({{"valid_host", field(*request, "host")},
                      {"original_request", *request},
                      reflect(offers, *request->as_object())}));
    };
  };
  for (const char* version : {"v1", "v1alpha"}) {
    const protobuf::Service service =
        own_service("reflection", version, "ServerReflection", kReflection);
    offers.emplace(service.name(), Offer{service, serve});
  }
}

}  // namespace drom::grpc
