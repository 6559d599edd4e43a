#include "codec/json_schema/schema.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "drom/base/json.hpp"

namespace drom::json_schema {
namespace {

using ::testing::IsSubstring;

// The error of loading or validating. Single quotes stand for double quotes.
std::string problem(std::string keywords, std::string json) {
  std::ranges::replace(keywords, '\'', '"');
  std::ranges::replace(json, '\'', '"');
  const std::string file = ::testing::TempDir() + "schema-" + std::to_string(getpid());
  std::ofstream(file) << "{" << keywords << "}";
  const Result<Schema> schema = Schema::load(file, true);
  std::filesystem::remove(file);
  const Result<void> valid = schema ? schema->validate(*parse_json(json)) : schema.error();
  return valid ? "" : valid.error().message();
}

TEST(JsonSchema, EachKeywordAcceptsAndRejects) {
  const std::array<const char*, 3> cases[] = {
      {"'type':['integer','null']", "1.0", "1.5"},
      {"'enum':[{'a':1,'b':2}]", "{'b':2.0,'a':1}", "{'a':1}"},
      {"'const':0", "-0.0", "false"},
      {"'maximum':18446744073709551615", "18446744073709551615", "18446744073709551616"},
      {"'exclusiveMinimum':-1", "-0.99", "-1"},
      {"'minimum':1,'exclusiveMinimum':true", "2", "1"},
      {"'multipleOf':0.05", "4.35", "4.36"},
      {"'maxLength':1", "'ä'", "'ab'"},
      {"'minItems':1,'maxProperties':0", "{}", "[]"},
      {"'pattern':'^a$'", "'a'", "'a\\n'"},
      {"'uniqueItems':true", "[1,'1']", "[1,1.0]"},
      {"'patternProperties':{'^a':{}},'additionalProperties':false", "{'ab':1}", "{'b':1}"},
      {"'propertyNames':{'maxLength':1}", "{'a':1}", "{'ab':1}"},
      {"'dependencies':{'a':['b']}", "{'b':1}", "{'a':1}"},
      {"'dependentSchemas':{'a':false}", "{'b':1}", "{'a':1}"},
      {"'items':[true],'additionalItems':false", "[1]", "[1,2]"},
      {"'prefixItems':[true],'items':{'const':2}", "[1,2]", "[1,1]"},
      {"'contains':{'const':1},'maxContains':1", "[1,2]", "[1,1]"},
      {"'unevaluatedProperties':false,'anyOf':[true,{'properties':{'a':{'const':1}}}]", "{'a':1}",
       "{'a':2}"},
      {"'unevaluatedItems':false,'allOf':[{'items':[true]}]", "[1]", "[1,2]"},
      {"'oneOf':[{'minimum':1},{'minimum':2}]", "1", "2"},
      {"'if':{'minimum':1},'then':{'not':{'const':2}},'else':false", "1", "2"},
      {"'type':'array','items':{'$ref':'#'}", "[[]]", "[[1]]"},
      {"'$ref':'#a','$defs':{'x':{'$anchor':'a','const':1}}", "1", "2"},
      {"'format':'date-time'", "'2024-02-29T01:02:03.4+01:00'", "'2023-02-29T01:02:03Z'"},
      {"'format':'email'", "'a.b+c@example.org'", "'a..b@example.org'"},
      {"'format':'uri'", "'urn:a%20b#c'", "'a/b'"},
      {"'format':'uuid4'", "'123e4567-e89b-42d3-a456-426614174000'",
       "'123e4567-e89b-12d3-a456-426614174000'"},
      {"'discriminator':{'propertyName':'a'},'connect.index':0,'note':1,'max_length':1,"
       "'format':'password','type':'string'",
       "'ab'", "1"},
      {"'format':'ipv6'", "'::1'", "':::1'"},
      {"'format':'time'", "'05:29:60+05:30'", "'05:29:60Z'"},
      {"'format':'date-time'", "'2016-12-31T18:59:60-05:00'", "'2016-12-31T18:59:60+05:00'"},
      {"'format':'email'", "'a@[10.0.0.1]'", "'a@[10.0.0.256]'"},
      {"'format':'email'", "'a@[IPv6:fe80::1]'", "'a@[fe80::1]'"},
      {"'format':'uri'", "'https://10.0.0.1.example:8443/'", "'https://shop.example:https/'"},
      {"'format':'uri'", "'ldap://[fe80::1]/c'", "'ldap://[fe80:1]/c'"},
      {"'format':'uri-reference'", "'./2:b'", "'2:b'"},
      {"'format':'iri'", "'https://shop.example/größe'", "'größe:1'"},
      {"'format':'relative-json-pointer'", "'3/a'", "'03/a'"},
      {"'format':'regex'", "'(?<!x*)[(?#]'", "'(?P<id>x)'"},
      {R"('pattern':'^\\p{Uppercase_Letter}\\p{gc=Letter}\\p{IsDigit}')", "'Äß٣'", "'äß٣'"},
      {"'$ref':'#a','$defs':{'x':{'$dynamicAnchor':'a','const':1}}", "1", "2"},
      {"'$schema':'http://json-schema.org/draft-07/schema','contentEncoding':'base64'", "''",
       "'a'"},
      {"'$schema':'http://json-schema.org/draft-07/schema','contentEncoding':'base64',"
       "'contentMediaType':'application/json'",
       "'WzEs\\nMl0='", "'WzEs'"},
      {"'contentEncoding':'base64','type':'string'", "'a'", "1"},
  };
  for (const auto& [schema, good, bad] : cases) {
    EXPECT_EQ(problem(schema, good), "") << schema;
    EXPECT_PRED_FORMAT2(IsSubstring, "does not match the schema", problem(schema, bad)) << schema;
  }
}

TEST(JsonSchema, WhatCannotBeCheckedIsAnError) {
  const std::array<const char*, 2> cases[] = {
      {"'items':{'$dynamicRef':'#a'}", "#/items/$dynamicRef: this keyword cannot be checked"},
      {"'requird':[]", "did you mean 'required'"},
      {"'required':true", "expected a list of names"},
      {"'format':'iban'", "'iban' cannot be checked"},
      {"'pattern':'('", "#/pattern"},
      {"'$ref':'#/none'", "names nothing"},
      {"'$schema':'other'", "not supported"},
      {"'not':{'$ref':'#'}", "too many steps"},
  };
  for (const auto& [schema, error] : cases)
    EXPECT_PRED_FORMAT2(IsSubstring, error, problem(schema, "1"));
}

}  // namespace
}  // namespace drom::json_schema
