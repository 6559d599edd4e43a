// Proofs of routes that are written in C++.
#include "drom/proof.hpp"

#include "app/program_fixture.hpp"

namespace drom::testing {
namespace {

async<Result<void>> book(App& app, int id, Exchange& exchange) {
  const List parameters{id};
  const Result<sql::Rows> rows = co_await sql::execute(
      exchange, app.registry().get<sql::Database>("db"), "INSERT INTO t VALUES ($1)", parameters);
  co_return rows ? Result<void>() : rows.error();
}

ProofResult prove_booking(const std::string& inbox, Here here = Here::current()) {
  const auto setup = [&](App& app) {
    app.routes().bean("db", "drom.sqlite",
                      {{"file", "db"}, {"init", "CREATE TABLE IF NOT EXISTS t (id)"}});
    const auto handler = [&app](const Placed& event, Exchange& exchange) {
      return book(app, event.id, exchange);
    };
    Route& route = app.routes().from("direct:events");
    if (inbox.empty()) return void(route.process(handler, here));
    app.routes().bean("inbox", inbox);
    route.handle("inbox", handler, {}, here);
  };
  return prove_routes(setup, {"--body", R"({"id": 1})", "--header=eventType=placed", "--header",
                              "eventId=a", "-Dunused=1"});
}

bool says(const ProofResult& proof, const std::string& text) { return proof.report.contains(text); }

TEST(ProgramProof, FindsADoubledWriteInAFunctionAtItsLine) {
  const Here here = Here::current();
  const ProofResult proof = prove_booking("", here);
  const std::string place = "program_proof_test.cpp:" + std::to_string(here.line());
  EXPECT_EQ(proof.exit_code, 1);
  EXPECT_TRUE(says(proof, "doubled at " + place + ": process")) << proof.report;
  EXPECT_TRUE(says(proof, "C++ functions (" + place + ") act only on")) << proof.report;
}

TEST(ProgramProof, KnowsTheBeansOfTheProgram) {
  const ProofResult proof = prove_booking("drom.memoryIdempotentRepository");
  EXPECT_TRUE(says(proof, "This inbox is in memory")) << proof.report;
}

TEST(ProgramProof, PassesAHandlerBehindAnInbox) {
  const ProofResult proof = prove_booking("drom.sqlIdempotentRepository");
  EXPECT_TRUE(proof.ok() && says(proof, " kills")) << proof.report;
}

TEST(ProgramProof, FailsIfNoEventEnds) {
  for (const std::string kind : {"dies", "passes by", "is handled"}) {
    const auto setup = [&kind](App& app) {
      app.routes().bean("db", "drom.sqlite", {{"file", "db"}});
      app.routes().bean("inbox", "drom.sqlIdempotentRepository");
      app.routes().from("direct:a").route_id("a").publish("outbox:e", [](int) { return Paid{1}; });
      Route& relay = app.routes().from("outbox:e");
      if (kind == "passes by") return void(relay.handle("inbox", [](const Placed&) {}));
      relay.handle("inbox",
                   [&kind](const Paid&) { return kind == "dies" ? declined() : Result<void>(); });
    };
    const ProofResult proof =
        prove_routes(setup, {"--route", "a", "--body", "1", "--only", "none"});
    EXPECT_EQ(says(proof, "no event reaches its end"), kind != "is handled") << proof.report;
    EXPECT_EQ(says(proof, "????"), kind != "is handled") << proof.report;
  }
}

TEST(ProgramProof, TakesSeveralStubsInOneOption) {
  const auto setup = [](App& app) { app.routes().from("direct:a").to("one:a").to("two:a"); };
  EXPECT_EQ(prove_routes(setup, {"--body", "a", "--stub", "one"}).exit_code, 78);
  const ProofResult proof = prove_routes(setup, {"--body", "a", "--stub", "one,two"});
  EXPECT_TRUE(says(proof, " kills")) << proof.report;
}

TEST(ProgramProof, DoesNotPassWhatItHasNotTried) {
  const auto setup = [](App& app) { app.routes().from("direct:a").log("a"); };
  EXPECT_EQ(prove_routes(setup, {}).exit_code, 64);
  EXPECT_EQ(prove_routes(setup, {"--bdy", "a"}).exit_code, 64);
  EXPECT_EQ(prove_routes(setup, {"--body"}).exit_code, 64);
  EXPECT_EQ(prove_routes([](App&) { return declined(); }, {"--body", "a"}).exit_code, 78);
}

}  // namespace
}  // namespace drom::testing
