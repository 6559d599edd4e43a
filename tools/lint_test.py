#!/usr/bin/env python3
"""Proves that each rule of the lint can fail, and that good code passes: a check that cannot fail is
a defect."""

import re
import sys
import unittest
from pathlib import Path

import lint
import lint_architecture
from lint_text import blank

HEADER = "// What it is for.\n#pragma once\n"
# The headers that the samples include.
TREE = {
    "include/drom/base/error.hpp": HEADER,
    "include/drom/rt/clock.hpp": HEADER,
    "include/drom/spi/scope.hpp": HEADER,
    "src/engine/plan.hpp": HEADER,
    "src/eip/steps.hpp": HEADER,
    "src/eip/first.cpp": "namespace {\nint width(long) { return depth(1); }\n}  // namespace\n",
    "src/eip/second.cpp": "namespace {\nusing Row = int;\nusing enum Shape;\n}  // namespace\nRows rows();\n",
    "src/base/depth.hpp": HEADER + "int depth(long);\nusing Rows = long;\nenum class Shape : char { flag, number = 3 };\n",
    "src/base/shape.hpp": HEADER + "namespace other {\nenum class Shape { round };\n}  // namespace other\n",
    "src/eip/steps/split.cpp": '  registry.add(StepInfo{\n      "split", split_spec, make_split});\n',
    "src/connectors/http/http.hpp": HEADER,
    "include/drom/connectors/http.hpp": HEADER,
    "src/eip/eip_fixture.hpp": HEADER + '#include "support/harness.hpp"\n',
    "tests/support/harness.hpp": HEADER,
    "src/sql/dialect/mysql/syntax.cpp": "",
    "tools/old_names.txt": "src/eip/old.cpp Seat\n",
}

# (rule, path, text): each must be found. `coroutine` wraps statements in a coroutine.
def coroutine(statements: str) -> str:
    return f"async<> f() {{\n  {statements}\n}}\n"


BAD = [
    ("word", "src/eip/a.cpp", "struct SendPlace {};\n"),
    ("word", "src/eip/a.cpp", "class A {\n  std::unique_ptr<Alarm> news_;\n};\n"),
    ("word", "src/eip/a.cpp", "constexpr milliseconds kPatience{5};\n"),
    ("word", "src/eip/a.cpp", "const Error* last_trouble();\n"),
    ("word", "src/eip/a.cpp", "enum class Who { first, heir };\n"),
    ("word", "src/eip/a.cpp", "using Fates = int;\n"),
    ("word", "src/eip/a.cpp", "struct A {\n  std::string lane;\n};\n"),
    ("word", "tests/system/a.py", "PATIENCE_S = 5\n"),
    ("private-name", "src/eip/a.cpp", "namespace drom {\nnamespace {\nint depth(int);\n}  // namespace\n}  // namespace drom\n"),
    ("private-name", "src/eip/steps/a.cpp", "namespace {\nstd::vector<int> width(int) {}\n}  // namespace\n"),
    ("private-name", "src/eip/a.cpp", "namespace {\nusing Row = long;\n}  // namespace\n"),
    ("private-name", "src/eip/a.cpp", "namespace {\nusing Rows = int;\n}  // namespace\n"),
    ("private-name", "src/eip/a.cpp", "namespace {\nint number(int);\n}  // namespace\n"),
    ("plugin-name", "src/engine/a.cpp", '  if (spec.name == "split") f();\n'),
    ("plugin-name", "src/spi/a.hpp", HEADER + '  f(steps, "split");\n'),
    ("plugin-name", "src/engine/a.cpp", 'f("http:");\n'),
    ("plugin-name", "src/prove/a.cpp", 'f("http:");\n'),
    ("plugin-name", "src/admin/a.cpp", 'f("http:");\n'),
    ("plugin-name", "src/sql/a.cpp", '  if (step.name == "split") f();\n'),
    ("plugin-name", "src/sql/a.cpp", 'f("http.status");\n'),
    ("plugin-name", "src/eip/steps/a.cpp", 'f("CamelHttpPath");\n'),
    ("expression-text", "src/eip/a.cpp", '  if (text.contains("${body")) f();\n'),
    ("expression-text", "src/eip/a.cpp", '  for (const char* root : {"${in.body", "${jq("}) f(root);\n'),
    ("expression-text", "src/eip/a.cpp", "  if (option.expression.text.find(word) != kNone) f();\n"),
    ("dialect", "src/saga/a.cpp", "  if (database.dialect() == sql::Dialect::mysql) f();\n"),
    ("dialect", "src/sql/dialect/a.cpp", "  switch (dialect) { case Dialect::mysql: f(); }\n"),
    ("dialect", "src/outbox/table/dialect/a.cpp", "  if (&syntax == &sql::kMysql) f();\n"),
    ("dialect", "src/outbox/relay/a.cpp", "  if (dialect != kLogDialect) f();\n"),
    ("dialect", "src/durable/a.cpp", "  using enum sql::Dialect;\n"),
    ("dialect", "src/app/a.cpp", '  if (to_string(dialect) == "mysql") f();\n'),
    ("lease-write", "src/saga/a.cpp", '  f("DELETE FROM drom_lease WHERE resource = $1");\n'),
    ("lease-write", "src/saga/a.cpp", '  f("{insert} drom_lease (resource) VALUES ($1)");\n'),
    ("lease-write", "src/sql/a.cpp", '  f("UPDATE "\n    "drom_lease SET token = 1");\n'),
    ("lease-write", "src/outbox/table/dialect/mysql/a.cpp", '  f(R"(insert into\ndrom_lease VALUES (1))");\n'),
    ("lease-write", "src/durable/a.cpp", "  f(sql::upsert_lease(syntax, rows, {}));\n"),
    ("dialect-sql", "src/saga/a.cpp", '  f("SELECT 1 FROM t LIMIT 1");\n'),
    ("dialect-sql", "src/outbox/relay/a.cpp", '  f(R"(INSERT INTO t VALUES (1)\nON CONFLICT DO NOTHING)");\n'),
    ("layer", "src/dsl/a.cpp", '#include "connectors/http/http.hpp"\n'),
    ("layer", "src/rest/a.cpp", '#include "connectors/http/http.hpp"\n'),
    ("layer", "src/formats/csv/a.cpp", '#include "eip/steps.hpp"\n'),
    ("layer", "src/outbox/machine/a.cpp", '#include "drom/rt/clock.hpp"\n'),
    ("layer", "src/model/m.cpp", '#include "drom/spi/scope.hpp"\n'),
    ("layer", "src/spi/s.cpp", '#include "engine/plan.hpp"\n'),
    ("layer", "src/connectors/kafka/kafka.cpp", '#include "engine/plan.hpp"\n'),
    ("layer", "src/connectors/kafka/kafka.cpp", '#include "eip/steps.hpp"\n'),
    ("layer", "src/connectors/kafka/kafka.cpp", '#include "connectors/http/http.hpp"\n'),
    ("layer", "src/eip/steps/choice.cpp", '#include "support/harness.hpp"\n'),
    ("layer", "src/eip/steps/choice.cpp", '#include "eip/eip_fixture.hpp"\n'),
    ("layer", "src/attic/old.cpp", "int main_room();\n"),
    ("error-wording", "src/engine/a.cpp", 'f(problem.what.find("is not there"));\n'),
    ("error-wording", "src/dsl/a.cpp", 'f(hint.starts_with("did you mean"));\n'),
    ("error-wording", "src/net/a.cpp", "f(done.error().hint == kCheckLogin);\n"),
    ("error-wording", "src/eip/steps/a.cpp", 'f(error->what == "full");\n'),
    ("forwarding", "src/eip/a.cpp", "class A final : public Producer {\n  std::unique_ptr<Producer> inner_;\n};\n"),
    ("forwarding", "src/eip/a.cpp", "class A final : public Consumer, public B {\n  Consumer& inner_;\n};\n"),
    ("architecture", "src/eip/a.cpp", "f(dynamic_cast<const sql::Pausable*>(&a));\n"),
    ("architecture", "src/eip/a.cpp", "f(interface_of<Pausable>(a));\n"),
    ("architecture", "src/eip/a.cpp", "f(attached<Note>(exchange));\n"),
    ("architecture", "src/eip/a.cpp", "attach_lasting(*exchange,\n typeid(Note), note);\n"),
    ("architecture", "docs/architecture.md", "## Attachments\n\n| `Gone` | a step |\n"),
    ("architecture", "docs/architecture.md", "## Optional interfaces\n\n| `Gone` | a step |\n"),
    ("architecture", "docs/architecture.md", "See `engine/gone.hpp`.\n"),
    ("unknown-include", "src/base/b.cpp", '#include "drom/base/nowhere.hpp"\n'),
    ("include-cycle", "include/drom/base/a.hpp", HEADER + '#include "drom/base/a.hpp"\n'),
    ("public-include", "include/drom/base/a.hpp", HEADER + "#include <sqlite3.h>\n"),
    ("public-include", "include/drom/base/a.hpp", HEADER + "#include <boost/json.hpp>\n"),
    ("public-include", "include/drom/base/a.hpp", HEADER + '#include "engine/plan.hpp"\n'),
    ("heavy-include", "src/eip/a.cpp", "#include <boost/asio.hpp>\n"),
    ("heavy-include", "src/connectors/http/h.hpp", HEADER + "#include <boost/beast/http.hpp>\n"),
    ("clock", "src/eip/a.cpp", "auto t = std::chrono::system_clock::now();\n"),
    ("clock", "src/eip/a.cpp", "auto t = std::chrono::steady_clock::now();\n"),
    ("clock", "src/eip/a.cpp", "  const auto t = time(nullptr);\n"),
    ("clock", "src/eip/a.cpp", "  std::time(&t);\n"),
    ("random", "src/eip/a.cpp", "std::random_device device;\n"),
    ("random", "src/eip/a.cpp", "  return rand() % 6;\n"),
    ("random", "src/eip/a_test.cpp", "  std::srand(1);\n"),
    ("sleep", "src/eip/a.cpp", "std::this_thread::sleep_for(1s);\n"),
    ("sleep", "src/eip/a_test.cpp", "  usleep(1000);\n"),
    ("sleep", "src/eip/a.cpp", "  ::sleep(1);\n"),
    ("sleep", "src/eip/a.cpp", "  return sleep(1);\n"),
    ("environment", "src/eip/a.cpp", 'auto home = std::getenv("HOME");\n'),
    ("thread", "src/eip/a.cpp", "std::thread worker([] {});\n"),
    ("thread", "src/eip/a.cpp", "auto f = std::async(g);\n"),
    ("output", "src/eip/a.cpp", 'std::cout << "x";\n'),
    ("output", "src/eip/a.cpp", '  printf("x");\n'),
    ("locale", "src/eip/a.cpp", "int f(int c) { return std::tolower(c); }\n"),
    ("namespace-std", "src/eip/a.cpp", "using namespace std;\n"),
    ("macro", "src/eip/a.cpp", "#define MAX(a, b) a\n"),
    ("registration", "src/eip/a.cpp", "static const bool registered = register_step();\n"),
    ("registration", "src/eip/a.cpp", "const int done = [] { return 1; }();\n"),
    ("registration", "src/eip/a.cpp", "Registrar nats_registrar;\n"),
    ("global", "src/eip/a.cpp", "int counter = 0;\n"),
    ("global", "src/eip/a.cpp", "static std::vector<int> cache;\n"),
    ("global", "src/eip/a.cpp", "thread_local std::string buffer;\n"),
    ("global", "src/eip/a.cpp", "std::atomic<int> hits{0};\n"),
    ("coroutine-lambda", "src/eip/a.cpp", "auto l = [&]() -> async<> { co_await f(); };\n"),
    ("coroutine-lambda", "src/eip/a.cpp", "auto l = [=]() -> async<int> { co_return 1; };\n"),
    ("coroutine-lambda", "src/eip/a.cpp", "  run([this] { co_await f(); });\n"),
    ("coroutine-lambda", "src/eip/a_test.cpp",
     "  run([x](int n) mutable -> async<Result<void>> { co_await f(n); });\n"),
    ("coroutine-lambda", "src/eip/a.cpp",
     "  g([](int n) { return h([n]() -> async<> { co_await f(n); }); });\n"),
    ("test-place", "src/eip/a_test.py", "pass\n"),
    ("test-place", "src/eip/a_test.yaml", "tests: []\n"),
    ("test-place", "src/eip/test/a_test.cpp", "int f();\n"),
    ("test-place", "tests/system/http_test.py", "pass\n"),
    ("test-place", "tests/routes/engine_test.yaml", "tests: []\n"),
    ("pragma-once", "src/eip/a.hpp", "// No guard.\nint f();\n"),
    ("final-newline", "src/eip/a.cpp", "int f();"),
    ("long-file", "src/eip/a.cpp", "int f();\n" * 501),
    ("trailing-space", "src/eip/a.cpp", "int f(); \n"),
    ("machine-path", "src/eip/a.cpp", '// see /home/me/notes\n'),
    ("machine-path", "docs/guide/a.md", "cd /work/main\n"),
    ("machine-path", "src/eip/a.cpp", 'f("/tmp/x");\n'),
    ("clock", "src/eip/a.cpp", "auto t = steady_clock::now();  // lint: allow(clock)\n"),
    ("clock", "src/eip/a.cpp", "auto t = steady_clock::now();  // lint: allow(sleep) wrong rule\n"),
]

GOOD = [
    ("src/eip/a.cpp", '  if (uri.contains("${")) warn("write ${body.id}", "${header." + name);\n'),
    ("src/expr/a.cpp", '  if (text.starts_with("${body")) f();\n'),
    ("src/eip/old.cpp", "struct Seat {};\n"),
    ("src/eip/a.cpp", "struct Seat;\nint f(const Seat& seat) {\n  std::shared_ptr<Lane> lane = their_place();\n  return trouble();\n}\n"),
    ("src/sql/dialect/mysql/a.cpp", '  if (dialect == Dialect::mysql) f(kMysql, "SELECT 1 LIMIT 1");\n'),
    ("src/outbox/table/dialect/mysql/a.cpp", "  f(sql::kMysql);\n"),
    ("src/sql/mysql/a.cpp", "  return Dialect::mysql;\n"),
    ("src/sql/lease/a.cpp", '  f("DELETE FROM drom_lease");\n'),
    ("src/saga/a.cpp", '  f("SELECT 1 FROM drom_lease");  // no DELETE FROM drom_lease\n'),
    ("src/sql/dialect/dialects.cpp", "  return kMysql;\n"),
    ("src/sql/dialect/a.hpp", HEADER + "extern const Syntax kMysql;\n"),
    ("src/saga/a.cpp", '  if (syntax.rowids) f("SELECT 1 {LIMIT 1}");  // Dialect::mysql has LIMIT\n'),
    ("src/saga/a_test.cpp", "  f(Dialect::mysql);\n"),
    ("src/eip/a.cpp", "namespace {\nusing Row = int;\nusing enum Shape;\n}  // namespace\n"),
    ("src/engine/a.cpp", '  f("split the file");  // "split"\n'),
    ("src/engine/catalog/catalog_names.cpp", '  f("split");\n'),
    ("src/dsl/a.cpp", '  f("split");\n'),
    ("src/eip/test/a_test.py", "pass\n"),
    ("tests/routes/http_and_engine_test.yaml", "tests: []\n"),
    ("src/eip/a.cpp", '  spec.example = "http://host";  // "http:"\n'),
    ("src/net/http/wire/a.cpp", 'f("http://");\n'),
    ("src/rest/a.cpp", 'f("CamelHttpPath");\n'),
    ("src/eip/a.cpp", '#include "eip/steps.hpp"\n#include "drom/rt/clock.hpp"\n#include <string>\n'),
    ("src/app/cli/main.cpp", '#include "engine/plan.hpp"\n#include "connectors/http/http.hpp"\n'),
    ("src/connectors/kafka/kafka.cpp", '#include "drom/spi/scope.hpp"\n'),
    ("src/connectors/http/a.cpp", '#include "connectors/http/http.hpp"\n#include "drom/connectors/http.hpp"\n'),
    ("src/eip/a_test.cpp", '#include "support/harness.hpp"\n#include "engine/plan.hpp"\n'),
    ("include/drom/rt/async.hpp", HEADER + "#include <boost/asio/awaitable.hpp>\n#include <string>\n"),
    ("src/rt/real_clock.cpp", "  auto t = std::chrono::system_clock::now();\n"),
    ("src/rt/clock.hpp", HEADER + "  virtual async<> sleep(milliseconds duration) = 0;\n"),
    ("src/eip/delay.cpp", coroutine("co_await clock.sleep(delay);")),
    ("src/eip/delay.cpp", "async<> sleep(milliseconds d);\nWallTime time(int x);\nasync<> Clock::sleep(int) {}\n"),
    ("src/eip/a.cpp", "// std::cout and steady_clock::now() in words\nf(\"getenv(x) co_await\");\n"),
    ("src/eip/a.cpp", 'f(R"(#define X\n  co_await a() && b)");\n'),
    ("src/eip/a.cpp", "const int n = 1'000'000;\nconst char c = '\"';\n"),
    ("src/eip/a.cpp", "// lint: allow(clock) the reason\nauto t() { return steady_clock::now(); }\n"),
    ("src/eip/a.cpp", "constexpr int kMax = 3;\nconst std::string kName = \"x\";\ninline constexpr int k = 1;\n"
                      "class X;\nstruct Y {};\nusing Z = int;\nstd::string f(int a = 1);\nint X::*p();\n"
                      "void g() {\n  int local = 0;\n}\nextern template class A<int>;\n"),
    ("src/eip/a.cpp", coroutine("const Result<int> r = co_await f(std::move(x), [] { return 1; });")),
    ("src/eip/a.cpp", coroutine("auto&& r = co_await f();")),
    ("src/eip/a.cpp", coroutine("if (x && y) co_await f();")),
    ("src/eip/a.cpp", coroutine("for (int i = 0; i < 3 && ok; ++i) {\n    co_await f(i);\n  }")),
    ("src/eip/a.cpp", coroutine("try {\n    co_await f();\n  } catch (...) {\n  }")),
    ("src/eip/a.cpp", "  auto l = [](int n) -> async<> { co_await f(n); };\n"),
    # Not a coroutine itself: it only calls one.
    ("src/eip/a.cpp", "  on_start([this]() -> async<> { return start(); });\n"),
    ("src/eip/a.cpp", coroutine("g([&] { return x; });\n  const int n = values[i];\n  co_await f(n);")),
    ("src/eip/a.cpp", coroutine("std::vector<int> v{1, 2};\n  switch (n) {\n    case 1: {\n"
                                "      co_await f();\n      break;\n    }\n  }")),
    ("docs/a.md", "the framework/work/flow, `/tmp/data`\n"),
]


class LintTest(unittest.TestCase):
    def problems(self, path, text):
        return lint.lint({**TREE, path: text})

    def test_each_bad_sample_is_found(self):
        for rule, path, text in BAD:
            with self.subTest(rule=rule, text=text):
                self.assertIn(rule, {p.rule for p in self.problems(path, text)})

    def test_good_samples_pass(self):
        for path, text in GOOD:
            with self.subTest(text=text):
                self.assertEqual([str(p) for p in self.problems(path, text)], [])

    def test_a_cycle_over_two_files_is_found_once(self):
        files = {"include/drom/base/a.hpp": HEADER + '#include "drom/base/b.hpp"\n',
                 "include/drom/base/b.hpp": HEADER + '#include "drom/base/a.hpp"\n'}
        self.assertEqual([p.rule for p in lint.lint(files)], ["include-cycle"])

    def test_a_type_must_stand_in_the_first_column_of_its_own_table(self):
        for page, rules in (("## Attachments\n| `Note` | a step |\n", []),
                            ("## Attachments\n| a step | `Note` |\n", ["architecture"]),
                            ("## Attachments\n## Other\n| `Note` | a step |\n", ["architecture"])):
            files = {"src/eip/a.cpp": "f(attached<Note>(exchange));\n", "docs/architecture.md": page}
            self.assertEqual([p.rule for p in lint.lint(files)], rules)

    def test_the_number_of_attachments_and_of_optional_interfaces_cannot_rise(self):
        for heading, ask in ("Attachments", "attached"), ("Optional interfaces", "interface_of"):
            most = lint_architecture.COUNTS_MAX[heading]
            for count in most, most + 1:
                files = {"src/eip/a.cpp": "".join(f"f({ask}<Kind{n}>(a), {ask}<T>(a));\n" for n in range(count)),
                         "docs/architecture.md": f"## {heading}\n" + "".join(f"| `Kind{n}` | a step |\n" for n in range(count))}
                found = [problem.text for problem in lint.lint(files)]
                self.assertEqual(len(found), count - most, found)
            self.assertIn(f"{most + 1} {heading.lower()} are more than {most}: first ask whether a field of the spec", found[0])

    def test_a_virtual_function_that_is_not_forwarded_is_found(self):
        root = Path(__file__).resolve().parent.parent
        real = {path: blank((root / path).read_text(encoding="utf-8"))
                for path in (lint_architecture.BASES, *lint_architecture.CONTRACTS)}

        def found(old, new):
            planted = {path: code.replace(old, new) for path, code in real.items()}
            return [finding[2] for _, finding in lint_architecture.check_forwarding(planted)]

        self.assertEqual(found("", ""), [])
        for base, interfaces in lint_architecture.FORWARDED.items():
            for head in ("class Producer : public AsyncProcessor {" if one == "Producer" else f"class {one} {{"
                         for one in interfaces):
                self.assertEqual(found(head, head + " virtual Result<void> pause() { return {}; }"),
                                 [f"{base} does not forward pause()"])
        self.assertEqual(found("inner_->pipelines()", "inner_->takes_batches()"),
                         ["ForwardingProducer does not forward pipelines()"])

    def test_problems_name_the_line(self):
        found = self.problems("src/eip/a.cpp", "int f();\n\n/* x\n */ int g() { return rand(); }\n")
        self.assertEqual([str(p).split(" ", 2)[:2] for p in found], [["src/eip/a.cpp:4:", "[random]"]])

    def test_each_rule_has_a_bad_sample(self):
        source = "".join((Path(__file__).parent / name).read_text(encoding="utf-8")
                         for name in ("lint.py", "lint_coroutines.py", "lint_layers.py", "lint_architecture.py",
                                      "lint_dialects.py", "lint_leases.py"))
        rules = set(lint.BANNED) | set(re.findall(r'(?:yield \w[^"\n]*, |yield \(|Problem\([^"\n]*, )"([a-z-]+)"', source))
        self.assertGreater(len(rules), 18)
        self.assertEqual(rules - {rule for rule, _, _ in BAD}, set())


if __name__ == "__main__":
    sys.exit(unittest.main())
