// How a key, a value or a header is written: texts that are rendered once, such as the schema, and
// the gaps that each record fills. Pure.
#pragma once

#include "codec/avro/schema.hpp"
#include "connectors/debezium_postgres/records/converter.hpp"

namespace drom::capture {

class Form {
 public:
  Form() = default;  // writes null
  static Result<Form> make(const Part& part, const Converter& converter, Encoding encoding,
                           const std::string& topic);

  // Text, bytes or null. Avro is written without its id.
  Result<Value> write(const Content& content) const;

  // Avro only.
  std::string subject, schema;
  std::optional<uint32_t> id;

 private:
  struct Gap {
    std::string before;
    Part part;
  };

  Result<void> add(const Part& part, const Converter& converter);
  Result<void> prepare_avro(const Part& part, const Converter& converter, const std::string& topic);
  void fill(std::string& out, const Part& part, const Content& content) const;

  Converter::Kind kind_ = Converter::Kind::none;
  Encoding encoding_;
  bool is_binary_ = false, is_json_key_ = false;
  std::vector<Gap> gaps_;  // of its JSON, from which the other kinds are made
  std::string tail_;
  size_t size_ = 0;  // to reserve
  avro::Schema avro_;
};

}  // namespace drom::capture
