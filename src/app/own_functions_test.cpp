// What the functions of a program return and throw means what their author would expect.
#include "app/program_fixture.hpp"

#include <algorithm>
#include "drom/connectors/mock.hpp"
#include "drom/spi/off_loop.hpp"
#include "drom/spi/step_functions.hpp"

namespace drom::testing {
namespace {

using OwnFunctions = ProgramFixture;

Result<void> decline(Exchange&) { return declined(); }
async<Result<void>> decline_later(Exchange&) { co_return declined(); }
async<> decline_off_loop(Exchange&) { co_await off_loop(declined); }

TEST_F(OwnFunctions, AnErrorOfAProcessorInAnyFormRollsBack) {
  add_database();
  const std::vector<ProcessFunction> forms = {
      decline,
      decline_later,
      decline_off_loop,
      thread_safe(decline),
      blocking(decline),
      thread_safe(blocking(decline)),
      std::function<void(Exchange&)>(ProcessFunction(decline_later)),
      std::function(decline),
      [](auto&) { return declined(); },
      [](Exchange&) { return std::optional(declined()); },
      [](Exchange&) { throw declined(); },
      [](int) { return Result<int>(declined()); }};
  for (size_t i = 0; i < forms.size(); ++i)
    from(std::to_string(i)).transacted([&](Steps& s) {
      s.to("sql:INSERT INTO t VALUES (1)").process(forms[i]);
    });
  for (size_t i = 0; i < forms.size(); ++i)
    EXPECT_EQ(send(std::to_string(i), 1), "rejected: declined") << i;
  EXPECT_EQ(send("sql:SELECT id FROM t"), "[]");
}

TEST_F(OwnFunctions, AnErrorCountsInEveryOtherCallback) {
  const auto part = [](Steps& s) { s.set_body(body()); };
  Registry& registry = app.registry();
  registry.bind_processor("named", decline);
  registry.bind("less", std::make_shared<Comparator>(Comparator{
                            [](const Value&, const Value&) { return Result<bool>(declined()); }}));
  registry.bind("choose", std::make_shared<LoadBalancer>(LoadBalancer{
                              [](const Exchange&, size_t) { return Result<size_t>(declined()); }}));
  mocks(registry).get("reply").reply(decline);
  from("bean").bean("named");
  from("value").set_body([](const Exchange&) { return Result<int>(declined()); });
  from("predicate").filter([](const Exchange&) { return Result<bool>(declined()); }, part);
  from("merge").split(body(), part).merge([](Exchange& merged, Exchange&) {
    return decline(merged);
  });
  from("fold").split(body(), part).merge([](const Value&, const Exchange&) {
    return Result<Value>(declined());
  });
  from("sort").sort(body()).with("comparator", "less");
  from("balance").load_balance(part).clause("customLoadBalancer", {{"ref", "choose"}});
  from("commit").transacted(
      [](Steps& s) { s.process([](Exchange& e) { e.unit->on_commit(declined); }); });
  for (const char* const uri :
       {"bean", "value", "predicate", "merge", "fold", "sort", "balance", "commit", "mock:reply"})
    EXPECT_EQ(send(uri, List{1, 2}), "rejected: declined") << uri;
}

TEST_F(OwnFunctions, ACoroutineThatCannotRunFailsItsMessage) {
  from("in").process(blocking(decline_later));
  EXPECT_EQ(send("in"), "bug: a coroutine was called like a plain function, and has not run");
}

TEST_F(OwnFunctions, AnErrorAtLoadTimeFailsTheBuild) {
  app.registry().per_thread([](Registry&) { return declined(); });
  from("a").transacted([](Steps&) { return declined(); });
  from("b").loop(constant(1), [](Steps&) { return Result<void>(declined()); });
  from("c").choice([](Choice& c) { c.when(body(), [](Steps&) { return declined(); }); });
  EXPECT_FALSE(app.build());
  EXPECT_EQ(std::ranges::count(app.engine().diagnostics().items(), "E0414", &Diagnostic::code), 4);
}

TEST_F(OwnFunctions, APointerIsItsValueAndInAPredicateItsPresence) {
  const auto found = [](const Exchange& e) { return e.message.headers.find("a"); };
  const auto yes = [](Steps& s) { s.set_body(constant("yes")); };
  from("value").set_body(found);
  from("assigned").process([&](Exchange& e) { e.message.body = found(e); });
  from("present").filter(found, yes);
  enum Stock : uint8_t { none };
  from("enum").filter([](const Exchange&) { return none; }, yes);
  from("counted").filter([](const Exchange& e) { return e.message.headers.size(); }, yes);
  EXPECT_EQ(send("enum", 1), "1");
  for (const char* const uri : {"value", "assigned"})
    EXPECT_EQ(send(uri, 1, {{"a", "ada"}}) + send(uri, 1), R"("ada"null)");
  for (const char* const uri : {"present", "counted"})
    EXPECT_EQ(send(uri, 1, {{"a", "false"}}) + send(uri, 1), R"("yes"1)");
}

TEST_F(OwnFunctions, NumbersAndBooleansKeepTheirType) {
  from("real").delay(constant(1e3)).set_body(constant(19.99));
  from("flag").set_body(constant(true));
  from("large").set_body(constant(UINT64_MAX));
  EXPECT_EQ(send("real") + " " + send("flag") + " " + send("large"),
            "19.99 true 18446744073709551615");
  EXPECT_THROW(Value(1e300).get<float>(), Error::Exception);
  EXPECT_TRUE(Value(size_t{3}).is_int());
  EXPECT_EQ(Value(UINT64_MAX).get<uint64_t>(), UINT64_MAX);
  EXPECT_TRUE(Value(static_cast<const char*>(nullptr)).is_null());
  EXPECT_EQ(to_json(Value::of(Value("[1,null]").get<std::vector<std::optional<short>>>())),
            "[1,null]");
  for (const Value& wrong : List{1.5, -1, 256, "x", nullptr, true})
    EXPECT_THROW(wrong.get<uint8_t>(), Error::Exception) << wrong.to_text();
}

TEST_F(OwnFunctions, ASwitchReadsItsTextOrPredicate) {
  app.routes().from("direct:off").auto_startup("false").id("off").stop();
  Route& route = from("predicate");
  route.process(decline);
  route.on_exception("rejected").handled([](const Exchange& e) { return e.body<int>() == 1; });
  EXPECT_EQ(send("predicate", 1) + send("predicate", 2), "1rejected: declined");
  EXPECT_NE(send("off", 1), "1");
}

TEST_F(OwnFunctions, WrongDataFailsOnlyItsMessage) {
  from("header").set_body([](const Exchange& e) { return e.header<int>("n"); });
  from("object").process([](Exchange& e) { e.message.body.object().set("a", 1); });
  from("json").set_body(
      [](const Exchange& e) { return parse_json(e.body<std::string>()).value(); });
  from("bean").process(
      [this](Exchange&) { app.registry().get<sql::Database>("db").cancel_waits(); });
  EXPECT_EQ(send("header"),
            "data: cannot read the header 'n': expected a whole number, found nothing");
  EXPECT_EQ(send("header", {}, {{"N", "7"}}), "7");
  EXPECT_EQ(send("object", "tea"), "data: expected an object, found a value of the kind text");
  EXPECT_TRUE(send("json", "{").starts_with("data: "));
  EXPECT_EQ(send("bean"), "config: no bean of this type has the name 'db'");
}

TEST_F(OwnFunctions, EachStepOfAChainHasItsOwnLine) {
  const uint32_t line = Here::current().line();
  from("in")                   //
      .to("log:a")             //
      .process(decline_later)  //
      .process(blocking(decline));
  const ContextSpec spec = app.routes().take();
  for (uint32_t i = 0; i < 3; ++i) EXPECT_EQ(spec.routes[0].steps[i].where.line, line + 2 + i);
}

struct OutOfTea : std::invalid_argument, Placed {
  using invalid_argument::invalid_argument;
};

TEST_F(OwnFunctions, TheNearestClassOfAnExceptionChoosesItsHandler) {
  for (const char* const name :
       {"RuntimeException", "std::logic_error", "std::invalid_argument", "OutOfTea"})
    app.routes().on_exception(name).handled().steps([&](Steps& s) { s.set_body(constant(name)); });
  from("number").set_body([](const Exchange& e) { return std::stoi(e.body<std::string>()); });
  from("own").process([](Exchange&) { throw OutOfTea("none"); });
  from("other").process([](Exchange&) { throw std::runtime_error("none"); });
  EXPECT_EQ(send("number", "x") + send("number", "99999999999") + send("own") + send("other"),
            R"("std::invalid_argument""std::logic_error""OutOfTea""RuntimeException")");
}

TEST_F(OwnFunctions, ABlockingSendInAHandlerEndsAndIsNamed) {
  from("inner").set_body(constant(2));
  from("outer").process([this](Exchange& e) { e.message.body = send("inner"); });
  EXPECT_EQ(send("outer"), R"("2")");
  EXPECT_TRUE(log->lines.back().message.starts_with("the C++ function at outer/process1 blocks"));
}

}  // namespace
}  // namespace drom::testing
