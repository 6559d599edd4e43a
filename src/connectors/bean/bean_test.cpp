#include "support/engine_fixture.hpp"

namespace drom::testing {
namespace {

using Bean = EngineTest;

TEST_F(Bean, CallsTheMethodOfTheUriAndNotThatOfAHeader) {
  for (const std::string name : {"a", "a.b"})
    engine.registry().bind_processor(name, [name](Exchange& e) { e.message.body = name; });
  route("r", "direct:in",
        "{setHeader: {name: CamelBeanMethodName, constant: b}}, {to: 'bean:a'}, {to: 'mock:out'}, "
        "{to: 'bean:a?method=b()'}, {to: 'mock:out'}");
  start();
  send("direct:in");
  EXPECT_EQ(bodies("out"), "a a.b");
}

TEST_F(Bean, FailsTheMessageWhenTheFunctionThrows) {
  engine.registry().bind_processor("a", [](Exchange&) { throw std::runtime_error("no price"); });
  route("r", "direct:in", "{to: 'bean:a'}");
  start();
  const Exchange result = send("direct:in");
  ASSERT_TRUE(result.failed());
  EXPECT_NE(result.error->what.find("no price"), std::string::npos);
}

}  // namespace
}  // namespace drom::testing
