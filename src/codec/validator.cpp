#include "codec/validator.hpp"

#include "spi/capabilities.hpp"

namespace drom::codec {
namespace {

class Check final : public Processor {
 public:
  Check(Validator validator, const Config& config)
      : validator_(std::move(validator)),
        header_(config.text("headerName")),
        fails_on_null_(config.flag(header_.empty() ? "failOnNullBody" : "failOnNullHeader")) {}

  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch)
      if (Result<void> valid = check(exchange.message); !valid)
        exchange.fail(std::move(valid.error()));
  }

 private:
  Result<void> check(const Message& message) const {
    const bool of_body = header_.empty();
    const Value* const value = of_body ? &message.body : message.headers.find(header_);
    if (value && !value->is_null()) {
      Result<void> valid = validator_.check(*value);
      if (!valid) valid.error().type = validator_.invalid;
      return valid;
    }
    if (!fails_on_null_) return {};
    Error error(
        ErrorKind::data, "there is no " + (of_body ? "body" : "header " + header_) + " to validate",
        std::string("set failOnNull") + (of_body ? "Body" : "Header") + "=false if that is fine");
    error.type = of_body ? validator_.no_body : validator_.no_header;
    return error;
  }

  Validator validator_;
  std::string header_;
  bool fails_on_null_;
};

class StepProducer final : public Producer {
 public:
  explicit StepProducer(Step& step) : step_(step) {}
  async<> run(Batch& batch, Scope& scope) override {
    if (step_.waiting) co_return co_await step_.waiting->run(batch, scope);
    step_.plain->run(batch, scope);
  }
  bool takes_batches() const override { return true; }
  SendTraits traits() const override { return {.only_rewrites = true}; }

 private:
  Step& step_;
};

class StepEndpoint final : public Endpoint {
 public:
  StepEndpoint(std::string uri, Step step) : uri_(std::move(uri)), step_(std::move(step)) {}
  std::string uri() const override { return uri_; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<StepProducer>(step_));
  }

 private:
  std::string uri_;
  Step step_;
};

}  // namespace

Result<void> Findings::result(const std::string& subject) const {
  if (count_ == 0) return {};
  return Error(ErrorKind::data,
               subject + ": " + text_ + (full() ? "; further errors are not listed" : ""));
}

ConfigSpec validator_spec(const std::string& scheme, const std::string& example_file) {
  ConfigSpec spec;
  spec.name = scheme;
  spec.syntax = scheme + ":resourceUri";
  spec.produces = true;
  spec.options = {
      {.name = "resourceUri",
       .doc =
           "The schema file: NAME, classpath:NAME or file:NAME. It is read when the route loads.",
       .example = example_file,
       .required = true,
       .path = true},
      {.name = "headerName", .doc = "Validates this header instead of the body."},
      flag("failOnNullBody", "A missing body is an error.", "true"),
      flag("failOnNullHeader", "A missing header is an error.", "true"),
  };
  spec.foreign = {{"errorHandler", "catch ValidationException with doTry or onException"}};
  spec.example =
      "- route:\n    from:\n      uri: direct:check\n      steps:\n        - to: " + scheme + ":" +
      example_file + "\n";
  return spec;
}

std::unique_ptr<Endpoint> validator_endpoint(Validator validator, const Config& config) {
  std::string uri = validator.scheme + ":" + config.text("resourceUri");
  return step_endpoint(std::move(uri), Step(std::make_unique<Check>(std::move(validator), config)));
}

std::unique_ptr<Endpoint> step_endpoint(std::string uri, Step step) {
  return std::make_unique<StepEndpoint>(std::move(uri), std::move(step));
}

}  // namespace drom::codec
