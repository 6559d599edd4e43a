#include "eip/children.hpp"

#include "spi/attachments/postponed.hpp"
#include "spi/deliveries.hpp"

namespace drom {
namespace {

class PlainGroup final : public Processor {
 public:
  explicit PlainGroup(std::unique_ptr<Pipeline> children) : children_(std::move(children)) {}
  void run(Batch& batch, Scope& scope) override {
    run_plain_children(*this, *children_, batch, scope);
  }

 private:
  std::unique_ptr<Pipeline> children_;
};

}  // namespace

bool may_be_plain(const Pipeline& children, const std::vector<StepSpec>& specs,
                  const Registry& registry) {
  return children.plain() && Deliveries::only_rewrite(specs, registry);
}

Step step_of(std::unique_ptr<Pipeline> children, const std::vector<StepSpec>& specs,
             const Registry& registry) {
  if (!children) return Step();
  if (may_be_plain(*children, specs, registry))
    return Step(std::make_unique<PlainGroup>(std::move(children)));
  return Step(std::unique_ptr<AsyncProcessor>(std::move(children)));
}

}  // namespace drom
