// Turns each keyword of a schema into a function that checks a value.
#pragma once

#include <deque>
#include <filesystem>
#include <functional>
#include <map>

#include "codec/validator.hpp"
#include "codec/walk.hpp"
#include "expr/regex.hpp"

namespace drom::json_schema {

struct Run;
// The items or properties that a keyword has evaluated, by position. Empty if nothing asks.
using Seen = std::vector<bool>;
using Check = std::function<bool(const Value&, Run&, Seen&)>;
using Node = std::vector<Check>;

struct Compiled {
  std::deque<Node> nodes;  // the first is the root
  bool tracks_seen = false;
  bool skips_formats = false;
  std::map<std::string, std::string> ignored;  // unknown keywords and formats, with a place of each
};

// One validation. An error of the walk means that it cannot decide.
struct Run {
  bool tracks_seen = false;
  size_t steps_left = 0;
  size_t depth = 0;
  bool quiet = false;  // inside an alternative, whose failure is no finding
  codec::Walk walk{"cannot validate the JSON", SIZE_MAX};
  codec::Findings findings = {};

  bool apply(const Node& node, const Value& value, Seen* seen = nullptr);
  bool test(const Node& node, const Value& value, Seen* seen = nullptr);  // without findings
  bool matches(const expr::Regex& pattern, std::string_view text);
  bool reject(const std::string& what);  // returns false
  bool wants_more() const { return !quiet && !findings.full() && walk.ok(); }
};

struct Place {
  std::filesystem::path file;
  std::string base;          // the URI that references are relative to
  std::string pointer = {};  // in the file
  int draft = 2019;          // 4, 6, 7, 2019 or 2020; the default is Camel's

  Place below(const std::string& name) const { return {file, base, pointer + "/" + name, draft}; }
};

class Compiler;

struct Keyword {
  Compiler& compiler;
  const Object& schema;
  const Place& place;  // of the schema
  const std::string& name;
  const Value& value;

  Check fail(const std::string& what, std::string hint = {}) const;
  Check ignore(const std::string& what) const;
  const Node* child(const std::string& keyword) const;  // null if the schema lacks it
  const Node* part(const std::string& key, const Value& subschema) const;
  std::optional<expr::Regex> regex(const std::string& pattern) const;
  size_t count(const Value& number) const;
};

// A null Check: the keyword checks nothing by itself.
using Keywords = std::map<std::string, Check (*)(const Keyword&)>;
void add_assertions(Keywords& keywords);
void add_applicators(Keywords& keywords);
Check format(const Keyword& keyword);
Check content(const Keyword& keyword);
Check required_names(const Keyword& keyword, const Value& names);

class Compiler {
 public:
  explicit Compiler(std::optional<bool> formats);
  Result<void> compile(const std::filesystem::path& file);
  Result<void> compile(const Value& document, const Object& references);
  const Node* node(const Value& schema, Place place);
  void fail(const Place& place, const std::string& what, std::string hint = {},
            LoadCause cause = LoadCause::mistake);

  const std::shared_ptr<Compiled> out = std::make_shared<Compiled>();
  const std::optional<bool> asserts_formats;

 private:
  struct Resource {
    const Value* schema;
    Place place;
  };
  struct Reference {
    std::string text;
    Place place;
    std::shared_ptr<const Node*> target;
  };

  void load(const std::filesystem::path& file, const std::string& uri, const Place& from);
  void add(const Value& document, Place place);
  void load_reference(const std::string& address, const std::string& uri, const Place& from);
  Result<void> link();
  void identify(const Value& schema, Place& place);
  Check check_of(const Keyword& keyword);
  const Node* resolve(const Reference& reference);

  const Object* given_ = nullptr;  // replaces the files
  Keywords keywords_;
  std::map<std::filesystem::path, Value> documents_;
  std::map<std::string, Resource> resources_;  // by URI, anchors included
  std::map<const Value*, const Node*> nodes_;
  std::deque<Reference> references_;
  std::optional<Error> error_;
};

}  // namespace drom::json_schema
