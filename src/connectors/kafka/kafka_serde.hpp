// Confluent's serializers and deserializers of an endpoint, done by the data format schemaRegistry.
// Event loop thread only.
#pragma once

#include "connectors/kafka/kafka_options.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/fetching_format.hpp"

namespace drom::kafka {

// The class names of the Java client that end in `kind`: Serializer or Deserializer.
std::vector<std::string> serde_classes(const std::string& kind);
// True for additionalProperties that belong to the serializers and not to librdkafka.
bool is_serde_setting(std::string_view name);

class Serde {
 public:
  // Null if keys and values are plain.
  static Result<std::shared_ptr<Serde>> make(const Config& config, const Options& options,
                                             Conversion conversion, BuildContext& context);

  // A list as body or key stands for several records. After an error nothing has changed.
  async<Result<void>> convert(Message& message, Value& key);
  // Fails the exchanges whose records are at fault. An error holds for all records.
  async<Result<void>> read(Batch& batch);

 private:
  async<Result<Value>> convert_all(FetchingFormat& format, const Value& data, Headers& headers);
  async<Result<Value>> convert_one(FetchingFormat& format, const Value& data, Headers& headers);

  Conversion conversion_ = Conversion::marshal;
  std::shared_ptr<FetchingFormat> key_, value_;
};

}  // namespace drom::kafka
