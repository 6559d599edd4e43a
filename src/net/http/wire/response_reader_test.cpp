// The tables of odd answers follow curl 7.88 and 8.23.
#include <gtest/gtest.h>

#include "net/http/wire/message_reader.hpp"

namespace drom::http {
namespace {

constexpr size_t kCurlHeadBytesMax = 300 * 1024;

// An answer, and what comes of it: status, body, and "kept" if the connection is reused.
using OddAnswers = std::vector<std::pair<std::string, std::string>>;

std::string with_status(const std::string& line) {
  return line + "\r\nContent-Length: 2\r\n\r\nok";
}
std::string with_field(const std::string& line) {
  return with_status("HTTP/1.1 200 OK\r\n" + line);
}
std::string with_length(const std::string& rest) {
  return "HTTP/1.1 200 OK\r\nContent-Length" + rest + "\r\n\r\nok";
}
std::string with_coding(const std::string& rest) {
  return "HTTP/1.1 200 OK\r\nTransfer-Encoding" + rest + "\r\n\r\n2\r\nok\r\n0\r\n\r\n";
}
std::string with_chunks(const std::string& body) {
  return "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + body;
}
std::string with_fields(size_t count, size_t bytes) {
  std::string lines;
  for (size_t i = 0; i < count; ++i)
    lines += "\r\nX" + std::to_string(i) + ": " + std::string(bytes, 'a');
  return with_status("HTTP/1.1 200 OK" + lines);
}

// The server sends `input` in pieces, and closes the connection.
ResponseReader read_in_pieces(std::string_view input, size_t piece) {
  ResponseReader reader(kCurlHeadBytesMax, 100, false);
  while (const size_t used = reader.consume(input.substr(0, piece))) {
    input.remove_prefix(used);
    if (reader.state() == ReadState::complete && reader.response().status < 200) reader.restart();
  }
  reader.end();
  return reader;
}

void expect_outcomes(const OddAnswers& answers) {
  for (const auto& [answer, expected] : answers) {
    for (const size_t piece : {answer.size(), size_t{answer.size() < 1000 ? 1U : 999U}}) {
      ResponseReader reader = read_in_pieces(answer, piece);
      const Response& response = reader.response();
      const std::string body = reader.state() == ReadState::complete ? response.body : "refused";
      EXPECT_EQ(std::to_string(response.status) + " " + body + (response.keep_alive ? " kept" : ""),
                expected)
          << answer.substr(0, 200) << "\nin pieces of " << piece;
    }
  }
}

TEST(ResponseReader, TakesWhatBothVersionsOfCurlTake) {
  expect_outcomes({
      {with_status("HTTP/1.1 200"), "200 ok kept"},
      {with_status("HTTP/1.1 200 "), "200 ok kept"},
      {with_status("HTTP/1.1 200OK"), "200 ok kept"},
      {with_status("HTTP/1.1 999 \xe4\x01\x7f"), "999 ok kept"},
      {with_status("http/1.1 200 OK"), "200 ok kept"},
      {with_status("HTTP/1.0 200 OK"), "200 ok"},
      {with_status("HTTP/1.0 200 OK\r\nConnection: Keep-Alive"), "200 ok kept"},
      {with_status("HTTP/2 200"), "200 ok"},
      {with_status("HTTP/2.0 200 OK"), "200 ok"},
      {with_status("HTTP/1.1 100\n\nHTTP/1.1 199 Soon\r\n\r\nHTTP/1.1 200 OK"), "200 ok kept"},
      {with_status("HTTP/1.1 100 Go\r\nContent-Length: 5\r\n\r\nHTTP/1.1 200 OK"), "200 ok"},
      {"HTTP/1.1 200 OK\nContent-Length: 2\n\nok", "200 ok kept"},
      {"HTTP/1.1 200 OK\r\nContent-Length: 2\n\r\nok", "200 ok kept"},
      {"HTTP/1.1 200 OK\r\n\r\nok", "200 ok"},
      {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n", "200 "},
      {"HTTP/1.1 204 None\r\n", "204 "},
      {with_status("HTTP/1.1 204 None"), "204 "},
      {with_status("HTTP/1.1 304 Same"), "304  kept"},
      {"HTTP/1.1 204 None\r\nTransfer-Encoding: chunked\r\n\r\n", "204 "},
      {"HTTP/1.1 204 None\r\nContent-Length: x\r\n\r\n", "204 "},
      {with_field("X:"), "200 ok kept"},
      {with_field("X: \x01\x7f\xe4"), "200 ok kept"},
      {with_field("X: a\r\n b"), "200 ok"},
      {with_field("X : a"), "200 ok"},
      {with_field("X y\xe4(: a"), "200 ok"},
      {with_field(": a"), "200 ok"},
      {with_field("Connection: x, Close"), "200 ok"},
      {with_field("Content-Length: 2"), "200 ok kept"},
      {with_field("Transfer-Encoding: identity"), "200 ok"},
      {with_field("Transfer-Encoding:"), "200 ok"},
      {with_length(": 2, 2"), "200 ok kept"},
      {with_length(": 02"), "200 ok kept"},
      {with_length(" : 2"), "200 ok"},
      {with_coding(": Chunked"), "200 ok kept"},
      {with_coding(": chunked\r\nTransfer-Encoding: chunked"), "200 ok"},
      {with_coding(": chunked, chunked"), "200 ok"},
      {with_coding(": identity, chunked"), "200 ok"},
      {with_coding(": chunked\r\nContent-Length: 1"), "200 ok"},
      {with_coding(" : chunked"), "200 ok"},  // curl leaves the chunks in the body
      {"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", "200 ok"},
      {with_chunks("2\nok\n0\n\n"), "200 ok kept"},
      {with_chunks("02 \r\nok\r\n0;a=\"\r\n\r\n"), "200 ok kept"},
      {with_chunks("2x\r\nok\r\n0\r\n\r\n"), "200 ok"},
      {with_chunks("2\r\nok\r\n0\r\nContent-Length: 7\r\n\r\n"), "200 ok kept"},
      {with_fields(1, 100'000), "200 ok kept"},
      {with_fields(4'999, 50), "200 ok kept"},
  });
}

TEST(ResponseReader, TakesWhatOneVersionOfCurlTakesIfItHasOneMeaning) {
  expect_outcomes({
      {with_status("HTTP/1.1  200  OK"), "200 ok kept"},
      {with_status("HTTP/1.1\t200\tOK"), "200 ok kept"},
      {"HTTP/1.1 200 OK\r\r\nContent-Length: 2\r\r\n\r\r\nok", "200 ok kept"},
      {with_field(" X: a"), "200 ok"},
      {with_field("X: a\rContent-Length: 1"), "200 ok"},
      {with_length(":\r\n 2"), "200 ok"},
      {with_coding(":\r\n chunked"), "200 ok"},
      {with_status("HTTP/1.1 2000 OK"), "0 refused"},
      {with_field("Content-Length: 1"), "200 refused"},
      {with_length(": 2, 3"), "200 refused"},
      {with_length(": 2x"), "200 refused"},
      {with_fields(5'000, 1), "200 refused"},
  });
}

TEST(ResponseReader, RefusesWhatCurlRefusesAndKeepsItsStatus) {
  expect_outcomes({
      {with_status("HTTP/1.1 20 OK"), "0 refused"},
      {with_status("HTTP/1.1 099 OK"), "0 refused"},
      {with_status("HTTP/1.1 -20 OK"), "0 refused"},
      {with_status("HTTP/1.1 OK"), "0 refused"},
      {with_status("HTTP/1.1200 OK"), "0 refused"},
      {with_status("ICY 200 OK"), "0 refused"},
      {with_status("\r\nHTTP/1.1 200 OK"), "0 refused"},
      {"HTTP/1.1 200 OK", "0 refused"},
      {"HTTP/1.1 100 Continue\r\n\r\n", "0 refused"},
      {"HTTP/1.1 100 Continue\r\n", "100 refused"},
      {with_field("no colon"), "200 refused"},
      {with_field(" "), "200 refused"},
      {with_field("Transfer-Encoding: gzip"), "200 refused"},
      {with_length(":"), "200 refused"},
      {with_length(": -2"), "200 refused"},
      {with_length(": 5"), "200 refused"},
      {with_coding(": odd, chunked"), "200 refused"},
      {with_chunks("ok\r\n"), "200 refused"},
      {with_chunks("0x2\r\nok\r\n0\r\n\r\n"), "200 refused"},
      {with_chunks("10000000000000002\r\nok\r\n0\r\n\r\n"), "200 refused"},
      {with_chunks("2\r\nokay\r\n0\r\n\r\n"), "200 refused"},
      {with_chunks("2\r\nok\r\n"), "200 refused"},
      {with_chunks("2\r\nok\r\n0\r\n"), "200 refused"},
      {with_fields(320, 1'000), "200 refused"},
  });
}

TEST(ResponseReader, RefusesWhereCurlWouldHideThatTheBodyIsLost) {
  expect_outcomes({
      {"HTTP/1.1 200 OK\r\n", "200 refused"},
      {"HTTP/1.1 200 OK\r\nContent-Le", "200 refused"},
      {"HTTP/1.1 200 OK\r\nok", "200 refused"},
      {with_length(": 99999999999999999999999"), "200 refused"},
  });
}

TEST(ResponseReader, GivesFieldsThatCanBeSentOn) {
  const std::string fields = std::string("B : 1\r\n\t2\nA: x\ry") + '\0' +
                             "z\r\nb: 3\r\nNo name: 4\r\nCamelFileName : 5\r\nDate: 6";
  ResponseReader reader = read_in_pieces(with_field(fields), 1);
  std::string all;
  for (const auto& [name, value] : reader.response().headers)
    all += name + "=" + value.to_text() + ";";
  EXPECT_EQ(all, "B=1 2, 3;A=x y z;Date=6;");
}

}  // namespace
}  // namespace drom::http
