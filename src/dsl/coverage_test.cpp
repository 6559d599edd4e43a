#include "dsl/coverage.hpp"

#include <gtest/gtest.h>

#include "drom/app.hpp"

namespace drom {
namespace {

class Coverage : public ::testing::Test {
 protected:
  Coverage() { register_builtin(registry); }

  std::string explained(std::string_view name) const {
    std::string out;
    for (const Answer& answer : explain_name(registry, name))
      out += answer.what + " | " + answer.hint + "\n";
    return out;
  }

  Registry registry;
};

TEST_F(Coverage, IsAPage) {
  const std::string page = coverage_page(registry);
  for (const char* row : {
           "| `timer` | Timer | here: [timer](components/timer.md) |",
           "| `https` | HTTPS (Secure) | here as [http](components/http.md) |",
           "| `spring-jdbc` | Spring JDBC | here as [jdbc](components/jdbc.md)",
           "| `log` | Log Data | here: [log](components/log.md) |",
           "| `log` | Logger | here: [log](steps/log.md) |",
           "| `doCatch` | Do Catch | here: [doCatch](steps/doTry.md) |",
           "| `route` | Route | here: [route](routes/route.md) |",
           "| `simple` | Simple | here: [simple](languages/simple.md) |",
           "| `json` | JSON | here: [json](formats/json.md) |",
           "| `scatterGather` | redb.Route | use [multicast](steps/multicast.md) with",
           // Camel's receives webhooks, ours sends them.
           "| `webhook` | Webhook | not yet: use [platform-http](components/platform-http.md) to",
       })
    EXPECT_NE(page.find(row), std::string::npos) << row;
  // What is here comes first.
  EXPECT_LT(page.find("| `timer` |"), page.find("| `https` |"));
  EXPECT_LT(page.find("| `https` |"), page.find("| `arangodb` |"));
}

TEST_F(Coverage, ExplainsANameOfCamelByEachThingThatHasIt) {
  EXPECT_EQ(explained("Disruptor"),
            "the component 'disruptor' is known in Camel, not supported yet | "
            "write `seda`\n");
  EXPECT_EQ(explained("crypto"),
            "the component 'crypto' is known in Camel, not supported yet | "
            "use `process` with a C++ function\n"
            "the data format 'crypto' is known in Camel, not supported yet | "
            "register a C++ function and call it by `process: {ref: name}`\n");
}

TEST_F(Coverage, ExplainsWhatIsHereWithoutAPage) {
  EXPECT_EQ(explained("doCatch"),
            "the step 'doCatch' has no page of its own | drom doc doTry explains it\n");
  EXPECT_EQ(explained("csimple"),
            "the language 'csimple' has no page of its own | drom eval tries expressions out\n");
}

TEST_F(Coverage, ExplainsOtherNames) {
  EXPECT_EQ(explained("Scatter Gather"),
            "nothing is called 'Scatter Gather' | "
            "use `multicast` with an aggregationStrategy and parallelProcessing\n");
  EXPECT_EQ(explained("outbx"), "nothing is called 'outbx' | did you mean 'outbox'?\n");
  EXPECT_EQ(explained("quatrz"), "nothing is called 'quatrz' | did you mean 'quartz'?\n");
  EXPECT_EQ(explained("frobnicate"), "nothing is called 'frobnicate' | drom doc lists all names\n");
}

}  // namespace
}  // namespace drom
