#include "spi/forwarding.hpp"

#include <gtest/gtest.h>

#include "spi/capabilities.hpp"

namespace drom {
namespace {

class PipeliningTarget final : public Producer, public KeptForm {
 public:
  async<> run(Batch&, Scope&) override { co_return; }
  bool pipelines() const override { return true; }
  SendTraits traits() const override { return {.stands_in = true}; }
  std::string data_source() const override { return "shop"; }
};

class SequentialWrapper final : public ForwardingProducer {
 public:
  using ForwardingProducer::ForwardingProducer;
  bool pipelines() const override { return false; }
};

TEST(Forwarding, AWrapperChangesOnlyWhatItOverrides) {
  PipeliningTarget target;
  EXPECT_TRUE(ForwardingProducer(target).pipelines());
  const SequentialWrapper wrapper(target);
  EXPECT_FALSE(wrapper.pipelines());
  EXPECT_EQ(wrapper.data_source(), "shop");
}

TEST(Forwarding, AnOptionalInterfaceIsFoundBehindSeveralWrappers) {
  const auto target = std::make_shared<PipeliningTarget>();
  ForwardingProducer outer(std::make_unique<SequentialWrapper>(target));
  Producer& producer = outer;
  EXPECT_EQ(interface_of<KeptForm>(producer), target.get());
  EXPECT_TRUE(producer.traits().stands_in);
  EXPECT_EQ(interface_of<RemoteCall>(producer), nullptr);
}

}  // namespace
}  // namespace drom
