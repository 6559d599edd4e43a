// A file of route tests, as `drom test` and `drom prove` read it. Unknown keys are errors with their
// place. One thread.
#pragma once

#include <string>
#include <vector>

#include "config/yaml_tree.hpp"
#include "drom/model/exchange.hpp"
#include "testing/test_shape.hpp"

namespace drom {

// A temporary folder, removed with this object.
class TestFolder {
 public:
  // `parent` is by default the temporary folder.
  explicit TestFolder(const std::string& parent = {});
  ~TestFolder();
  TestFolder(const TestFolder&) = delete;
  TestFolder& operator=(const TestFolder&) = delete;
  const std::string& path() const { return path_; }  // empty: it could not be made

 private:
  std::string path_;
};

// Without options, and without what only spells it differently: the `//` after the scheme, and of a
// web address the default port, the login and a last slash.
std::string comparable_uri(std::string_view uri);

// An entry of a test's `mocks`.
struct MockScript {
  std::string name;  // of a mock:, or the URI of any endpoint
  Location where;
  size_t fail_next = 0;
  Error error{ErrorKind::transient, "injected by the test"};  // with a status for `error: 503`
  std::optional<Value> reply;
  Object headers;  // of the reply
  int status = 0;  // of the reply; 0: none

  // Whether it stands for this endpoint, by Endpoint::uri(). A URI matches without its options, and
  // a star in it matches any text.
  bool matches(std::string_view uri) const;
  // Turns the message into the reply. A status from 300 on fails the exchange as http: does.
  void answer(Exchange& exchange) const;
};

class TestFile {
 public:
  // The test of a C++ program need not name routes.
  TestFile(std::string file, Diagnostics& problems, bool of_program = false)
      : file_(std::make_shared<const std::string>(std::move(file))),
        problems_(problems),
        of_program_(of_program) {}

  // False, as with the checks below: a problem was reported.
  bool read();
  bool take(YamlNode root);

  const std::vector<YamlNode>& tests() const { return root_.find("tests")->items; }
  const YamlNode& root() const { return root_; }
  const std::string& name() const { return *file_; }
  std::vector<std::pair<std::string, std::string>> properties() const;

  bool check(const YamlNode& node, TestPart part, const std::string& what);
  bool check_step(const YamlNode& step);
  bool check_send(const YamlNode& send);
  MockScript read_mock(const YamlEntry& entry);
  bool wrong(const Location& where, std::string what);

 private:
  std::shared_ptr<const std::string> file_;
  Diagnostics& problems_;
  bool of_program_;
  YamlNode root_;
};

// Of a scalar or a list; none for null.
std::vector<std::string> texts(const YamlNode* node);
const std::vector<YamlEntry>& entries(const YamlNode* node);
Exchange exchange_of_send(const YamlNode& send);
// Whether the `expect` of a send names an error, or a status after which a caller repeats.
bool expects_failure(const YamlNode& expected);

}  // namespace drom
