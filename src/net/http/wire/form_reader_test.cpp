#include "net/http/wire/form_reader.hpp"

#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "drom/rt/random.hpp"
#include "net/http/wire/multipart.hpp"

namespace drom::http {
namespace {

constexpr char kType[] = "multipart/form-data; boundary=b";

// The fields as JSON, or "refused".
std::string read(const std::string& body, std::string_view type = kType) {
  const Result<Object> form = read_form(type, body);
  return form ? to_json(Value(*form)) : "refused";
}

std::string part(const std::string& head, const std::string& content) {
  return "--b\r\nContent-Disposition: form-data; " + head + "\r\n\r\n" + content + "\r\n";
}

TEST(FormReader, KnowsFormsByTheirMediaType) {
  EXPECT_TRUE(is_form("Application/X-WWW-Form-Urlencoded; charset=utf-8"));
  EXPECT_TRUE(is_form("multipart/form-data"));
  EXPECT_FALSE(is_form("multipart/mixed"));
  EXPECT_FALSE(is_form(""));
}

TEST(FormReader, ReadsFieldsOfAQuery) {
  constexpr char kQuery[] = "application/x-www-form-urlencoded";
  EXPECT_EQ(read("a=1&b=x+y%26&a=2&c&=x&&d=%0D%0A", kQuery),
            R"({"a":["1","2"],"b":"x y&","c":"","d":"\r\n"})");
  for (const char* bad : {"a=%z1", "a=%f", "%ff=1", "a=%C0%80"})
    EXPECT_EQ(read(bad, kQuery), "refused") << bad;
  std::string many;
  for (int i = 0; i < 257; ++i) many += "a&";
  EXPECT_EQ(read(many, kQuery), "refused");
}

TEST(FormReader, ReadsPartsAsBrowsersWriteThem) {
  EXPECT_EQ(read(part("name=\"a \\\"b%22\"", "x\r\n--") + part("name=e", "") + "--b--\r\n"),
            R"({"a \"b\"":"x\r\n--","e":""})");
  const std::string file = "name=\"f\"; filename=\"..\\\\up/../ä.txt\"\r\nContent-Type: text/csv";
  const Result<Object> form = read_form(
      "multipart/form-data; charset=utf-8; boundary=\"b\"",
      part(file, std::string("\xff\0", 2)) + part("name=none; filename=\"\"", "") + "--b--");
  ASSERT_TRUE(form) << form.error().message();
  EXPECT_EQ(form->size(), 1u);  // no file was chosen for the other
  const Object& found = *form->find("f")->as_object();
  EXPECT_EQ(*found.find("fileName"), Value("ä.txt"));
  EXPECT_EQ(*found.find("contentType"), Value("text/csv"));
  EXPECT_EQ(*found.find("content"), Value(Bytes(std::string("\xff\0", 2))));
}

// RFC 2046, 5.1.1: what stands around the parts, and blanks behind a boundary.
TEST(FormReader, PassesOverWhatIsNoPart) {
  const std::string good = part("name=a", "1");
  EXPECT_EQ(read("This is a message.\r\n" + good + "--b--\r\nbye\r\n--b\r\n"), R"({"a":"1"})");
  EXPECT_EQ(read("\r\n--b \t\r\nContent-Disposition: form-data; name=a\r\n\r\n1\r\n--b-- "),
            R"({"a":"1"})");
  EXPECT_EQ(read(part("name=a", "x--b\r\n--bc\r\n --b") + "--b--"),
            R"({"a":"x--b\r\n--bc\r\n --b"})");
  EXPECT_EQ(read("--b--\r\n"), "{}");
}

TEST(FormReader, ReadsHeadsAsClientsWriteThem) {
  const auto names = [](const std::string& head) {
    const Result<Object> form = read_form(kType, part(head, "x") + "--b--");
    if (!form) return "refused: " + form.error().what;
    const auto& [name, value] = *form->begin();
    const Object* const file = value.as_object();
    return name + "|" + (file ? file->find("fileName")->to_text() : "no file");
  };
  EXPECT_EQ(names("name=doc; filename=\"f.txt\"; filename*=UTF-8''%C3%9Cber%20uns.txt"),
            "doc|Über uns.txt");
  EXPECT_EQ(names("filename*=iso-8859-1'de'%DCber.txt; name=\"doc\""), "doc|Über.txt");
  EXPECT_EQ(names("name=doc; filename=f.txt; filename*=broken"), "doc|f.txt");
  EXPECT_EQ(names("name=doc; filename=my file.txt"), "doc|my file.txt");
  EXPECT_EQ(names("name = \"user[address][city]\" ;"), "user[address][city]|no file");
  EXPECT_EQ(names("name=doc;\r\n\tfilename=\"a.txt\""), "doc|a.txt");
  EXPECT_EQ(names("name=doc; filename=\"\""), "doc|");  // without a name, but not without content
}

TEST(FormReader, UndoesTransferEncodings) {
  const std::string coding = "\r\nContent-Transfer-Encoding: ";
  EXPECT_EQ(read(part("name=a" + coding + "base64", "TcO8\r\nbGxlcg==") + "--b--"),
            R"({"a":"Müller"})");
  EXPECT_EQ(read(part("name=a" + coding + "Quoted-Printable", "M=C3=BCl=\r\nler=3D") + "--b--"),
            R"({"a":"Müller="})");
  for (const char* bad : {"base64", "x-uuencode"})
    EXPECT_EQ(read(part("name=a" + coding + bad, "M-") + "--b--"), "refused") << bad;
}

TEST(FormReader, ReadsTextsInTheCharsetThatTheFormNames) {
  const std::string latin = "\r\nContent-Type: text/plain; charset=ISO-8859-1";
  EXPECT_EQ(read(part("name=a" + latin, "M\xFCller") + part("name=b", "ü") + "--b--"),
            R"({"a":"Müller","b":"ü"})");
  EXPECT_EQ(read(part("name=a", "M\xFCller") + part("name=_charset_", "windows-1252") + "--b--"),
            R"({"a":"Müller","_charset_":"windows-1252"})");
  constexpr char kQuery[] = "application/x-www-form-urlencoded";
  EXPECT_EQ(read("_charset_=iso-8859-1&a=%FC", kQuery), R"({"_charset_":"iso-8859-1","a":"ü"})");
  EXPECT_EQ(read("a=%93%FA", std::string(kQuery) + "; charset=Shift_JIS"), R"({"a":"日"})");
}

// RFC 2388 sent several files of one field so.
TEST(FormReader, TakesAPartOfPartsForTheFilesOfOneField) {
  const std::string files =
      "--n\r\nContent-Disposition: file; filename=1.txt\r\n\r\none\r\n"
      "--n\r\nContent-Disposition: attachment; filename=2.txt\r\n\r\ntwo\r\n--n--";
  EXPECT_EQ(
      read(part("name=f\r\nContent-Type: multipart/mixed; boundary=n", files) + "--b--"),
      R"({"f":[{"fileName":"1.txt","contentType":"application/octet-stream","content":"one"},)"
      R"({"fileName":"2.txt","contentType":"application/octet-stream","content":"two"}]})");
}

TEST(FormReader, KnowsWhatIsNoFormWhateverItsTypeSays) {
  constexpr char kQuery[] = "application/x-www-form-urlencoded; charset=UTF-8";
  EXPECT_EQ(type_of_mislabelled(kQuery, " {\"a\":1}"), "application/json");
  EXPECT_EQ(type_of_mislabelled(kQuery, "[1]"), "application/json");
  EXPECT_EQ(type_of_mislabelled(kQuery, "'{a:1}'"), "application/json");
  EXPECT_EQ(type_of_mislabelled(kQuery, "<a b=\"1\"/>"), "application/xml");
  EXPECT_EQ(type_of_mislabelled(kQuery, "hello"), "text/plain");
  for (const char* form : {"", "a=", "a&b", "a={\"b\":1}", "%7B=1", "'a=1"})
    EXPECT_EQ(type_of_mislabelled(kQuery, form), "") << form;
  EXPECT_EQ(type_of_mislabelled("text/plain", "{}"), "");
  EXPECT_TRUE(escaped_json(*read_form(kQuery, "%7B%22a%22%3A1%7D")));
  EXPECT_FALSE(escaped_json(*read_form(kQuery, "%7B%22a%22%3A1%7D&b")));
}

TEST(FormReader, RefusesWhatIsNoCleanForm) {
  const std::string good = part("name=a", "1");
  const std::string end = "--b--\r\n";
  for (const std::string& bad :
       {std::string(), "x" + good + end, good, good + "--b", part("name=a", "\xff") + end,
        part("filename=a", "") + end, part("name=a; name=b", "") + end, part("name=\"a", "") + end,
        "hello\n" + good + good + end, part("name=b", "1\n--b\r\nc") + good + end,
        part("name=a\r\n folded", "") + end, part("name=a\nX: y", "") + end,
        "--b\r\n\r\n1\r\n" + end, "--b\r\nX: y\r\n\r\n1\r\n" + end,
        part("name=a\r\nX: " + std::string(5000, 'y'), "") + end})
    EXPECT_EQ(read(bad), "refused") << bad;
  for (const char* type : {"multipart/form-data", "multipart/form-data; boundary=",
                           "multipart/form-data; boundary=\"b", "multipart/form-data; boundary=c"})
    EXPECT_EQ(read(good + end, type), "refused") << type;
  std::string many;
  for (int i = 0; i < 257; ++i) many += good;
  EXPECT_EQ(read(many + end), "refused");
}

TEST(FormReader, TakesNoHarmFromBrokenBodies) {
  Rng rng(7);
  Object fields;
  fields.append("text", Value("a \"quoted\" line\r\n--"));
  fields.append("file", Value(Bytes(std::string("\r\n--\0\xff", 6))));
  fields.append("list", Value(List{Value("1"), Value("2")}));
  const MultipartBody whole = write_multipart(Value(fields), "", "", "", rng);
  const Result<Object> form = read_form(whole.content_type, whole.body);
  ASSERT_TRUE(form) << form.error().message();
  EXPECT_EQ(form->size(), 3u);
  EXPECT_EQ(*form->find("text"), *fields.find("text"));
  EXPECT_EQ(*form->find("list"), *fields.find("list"));
  for (size_t size = 0; size + 2 < whole.body.size(); ++size)
    EXPECT_FALSE(read_form(whole.content_type, whole.body.substr(0, size))) << size;
  for (int i = 0; i < 20'000; ++i) {
    std::string body = whole.body;
    for (int n = 0; n < 3; ++n) {
      const auto at = static_cast<size_t>(rng.between(0, static_cast<int64_t>(body.size()) - 1));
      const auto byte = static_cast<char>(rng.between(0, 255));
      if (i % 2 == 0)
        body[at] = byte;
      else
        body.erase(at, static_cast<size_t>(rng.between(1, 9)));
    }
    const Result<Object> broken = read_form(whole.content_type, std::move(body));
    if (broken) EXPECT_LE(broken->size(), 4u);
  }
}

}  // namespace
}  // namespace drom::http
