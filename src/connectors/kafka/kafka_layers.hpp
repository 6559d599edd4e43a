// The options of an endpoint over those of its connection factory. Load time.
#pragma once

#include "connectors/kafka/kafka_options.hpp"

namespace drom::kafka {

// The value of the endpoint, of the factory, or the default.
class Reader {
 public:
  Reader(const Config& endpoint, const ConnectionFactory* factory)
      : endpoint_(endpoint), factory_(factory ? &factory->config : nullptr) {}

  const Config& of(std::string_view name) const {
    return factory_ && !endpoint_.given(name) ? *factory_ : endpoint_;
  }
  bool has(std::string_view name) const { return of(name).has(name); }
  bool given(std::string_view name) const {
    return endpoint_.given(name) || (factory_ && factory_->given(name));
  }
  const std::string& text(std::string_view name) const { return of(name).text(name); }
  // Prefers the endpoint's option under its Camel name.
  const std::string& text(std::string_view name, std::string_view camels) const {
    return endpoint_.given(camels) ? endpoint_.text(camels) : text(name);
  }
  std::string ms(std::string_view name) const {
    return std::to_string(of(name).duration(name).count());
  }
  milliseconds duration(std::string_view name) const { return of(name).duration(name); }
  int64_t integer(std::string_view name) const { return of(name).integer(name); }
  bool flag(std::string_view name) const { return of(name).flag(name); }
  const std::vector<std::string>& list(std::string_view name) const { return of(name).list(name); }

 private:
  const Config& endpoint_;
  const Config* factory_;
};

}  // namespace drom::kafka
