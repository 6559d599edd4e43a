// The REST calls of a Confluent-compatible schema registry. Redirects are not followed, so the
// credentials go only to the configured servers. One call at a time; event loop thread.
#pragma once

#include "credentials/login.hpp"
#include "drom/spi/build_context.hpp"
#include "formats/schema_registry/codec.hpp"
#include "net/http/client/client.hpp"

namespace drom::schema_registry {

struct Reference {
  std::string name;
  std::string subject;
  std::string version;  // a number, or "latest"
};

struct Document {
  std::string type;
  std::string text;
  std::vector<Reference> references = {};
  // Zero or empty where an answer omits them.
  uint32_t id = 0;
  std::string guid = {};
  std::string version = {};
  uint32_t global_id = 0;  // Apicurio's id of the version; `id` is that of its content
};

// Ids are counted per context, and the registry finds the context by the subject, if there is one.
std::string id_path(std::string_view id, const std::string& subject);
std::string version_path(const std::string& subject, const std::string& version);

// Errors: rejected for what the registry lacks or refuses, denied for wrong credentials or a server
// that is no registry, and the retryable kinds.
class Client {
 public:
  static Result<Client> make(const Config& config, BuildContext& context);

  async<Result<Document>> get(std::string path);
  // Finds the schema in the subject. With `registers` it is added if it is missing.
  async<Result<Document>> find(std::string subject, Document schema, bool registers);
  // The same for Avro through Apicurio's own API, in the default group.
  async<Result<Document>> find_artifact(std::string name, std::string schema, bool registers);
  // Adds the texts of all references, direct or not, and replaces "latest" by a number.
  async<Result<void>> resolve(std::vector<Reference>& references, Texts& texts, size_t depth = 0);

 private:
  struct Tally;
  struct Server {
    http::ClientOptions options;
    std::string base;
  };

  Result<Server> server(const std::string& url, const Config& config) const;
  async<Result<Document>> call(std::string path, std::string body, std::string artifact = {});
  async<Result<Document>> ask(const Server& server, const std::string& path,
                              const std::string& body, const std::string& artifact);

  std::shared_ptr<http::HttpClient> http_;
  credentials::Login login_;
  bool basic_ = false;           // else the secret is a bearer token
  std::vector<Server> servers_;  // the one that has answered last is the first
  std::string fields_;
  Tally* tally_ = nullptr;
  bool normalizes_ = false;
};

}  // namespace drom::schema_registry
