#include <boost/asio/read.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "connectors/platform_http/platform_http_fixture.hpp"
#include "support/test_certificate.hpp"

namespace drom::http {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using drom::testing::TestCertificate;

class PlatformHttpTls : public PlatformHttp {
 protected:
  // Before the first route: the server is made with it.
  void use(const TestCertificate& certificate) {
    harness.property_map["drom.http.certificateFile"] = certificate.certificate();
    harness.property_map["drom.http.keyFile"] = certificate.key();
  }
  void serve_with(const TestCertificate& certificate) {
    use(certificate);
    add({{"path", "/tls"}}, [](Exchange& e) {
      e.message.body =
          Value(std::string(e.message.headers.text("CamelHttpUrl")) + e.message.body.to_text());
      return Outcome::done;
    });
    start();
  }
  std::string tls_url(const std::string& host = "127.0.0.1") const {
    return "https://" + host + ":" + std::to_string(server->port()) + "/tls";
  }
};

TEST_F(PlatformHttpTls, SpeaksTlsBothWaysAndReusesTheConnection) {
  const TestCertificate certificate("127.0.0.1");
  serve_with(certificate);
  for (int i = 0; i < 3; ++i) {
    Exchange exchange =
        send({{"httpUri", tls_url()}, {"caFile", certificate.certificate()}}, Message());
    ASSERT_TRUE(exchange.running()) << exchange.error->message();
    EXPECT_EQ(exchange.message.body.to_text(), tls_url());
  }
  EXPECT_EQ(server->connections(), 1u);
  Message large;
  large.body = Value(std::string(900'000, 'x'));
  Exchange exchange = send({{"httpUri", tls_url()}, {"caFile", certificate.certificate()}}, large);
  ASSERT_TRUE(exchange.running()) << exchange.error->message();
  EXPECT_EQ(exchange.message.body.raw().size(), 900'000 + tls_url().size());
  EXPECT_TRUE(server->listening().starts_with("http listening on https://127.0.0.1:"));
}

TEST_F(PlatformHttpTls, TrustsNeitherStrangersNorOtherNames) {
  const TestCertificate certificate("shop.example");
  serve_with(certificate);
  Exchange wrong_name =
      send({{"httpUri", tls_url()}, {"caFile", certificate.certificate()}}, Message());
  ASSERT_TRUE(wrong_name.failed());
  EXPECT_EQ(wrong_name.error->kind, ErrorKind::denied);
  Exchange stranger = send({{"httpUri", tls_url("localhost")}}, Message());
  ASSERT_TRUE(stranger.failed());
  EXPECT_FALSE(harness.captured.contains("trustAllCertificates"));
  Exchange careless = send({{"httpUri", tls_url()}, {"trustAllCertificates", "true"}}, Message());
  EXPECT_TRUE(careless.running());
  EXPECT_TRUE(harness.captured.contains("trustAllCertificates"));
}

TEST_F(PlatformHttpTls, NeverFollowsARedirectOutOfTls) {
  const TestCertificate certificate("127.0.0.1");
  use(certificate);
  add({{"path", "/away"}}, [](Exchange& e) {
    e.message.headers.set("CamelHttpResponseCode", Value(302));
    e.message.headers.set("Location", Value("http://127.0.0.1:1/"));
    return Outcome::done;
  });
  serve_with(certificate);
  const std::string away = "https://127.0.0.1:" + std::to_string(server->port()) + "/away";
  Exchange exchange =
      send({{"httpUri", away}, {"caFile", certificate.certificate()}, {"followRedirects", "true"}},
           Message());
  ASSERT_TRUE(exchange.failed());
  EXPECT_EQ(exchange.error->kind, ErrorKind::rejected);  // the 302, not a failed connection
}

TEST_F(PlatformHttpTls, AnswersPlainTextOnATlsPortByClosing) {
  const TestCertificate certificate("127.0.0.1");
  serve_with(certificate);
  RawClient client(harness, server->port());
  client.send("GET /tls HTTP/1.1\r\nHost: h\r\n\r\n");
  EXPECT_EQ(server->connections(), 0u);
}

// Begins a request that is too large, and goes on sending after its answer. How that begins.
async<std::string> upload(asio::ssl::stream<tcp::socket>& stream, uint16_t port) {
  const tcp::endpoint server(asio::ip::address_v4::loopback(), port);
  co_await stream.next_layer().async_connect(server, asio::use_awaitable);
  co_await stream.async_handshake(asio::ssl::stream_base::client, asio::use_awaitable);
  const std::string head = "POST /tls HTTP/1.1\r\nHost: h\r\nContent-Length: 99999999\r\n\r\n";
  co_await asio::async_write(stream, asio::buffer(head), asio::use_awaitable);
  std::string answer(12, ' ');
  co_await asio::async_read(stream, asio::buffer(answer), asio::use_awaitable);
  co_await asio::async_write(stream, asio::buffer(head), asio::use_awaitable);
  co_return answer;
}

TEST_F(PlatformHttpTls, HearsAClientOutThatIsAnsweredWhileItSends) {
  const TestCertificate certificate("127.0.0.1");
  serve_with(certificate);
  ClientTls trust;
  trust.ca_file = certificate.certificate();
  const Result<TlsContext> tls = make_client_tls(trust);
  ASSERT_TRUE(tls);
  asio::ssl::stream<tcp::socket> stream(harness.io(), **tls);
  EXPECT_EQ(harness.run(upload(stream, server->port())), "HTTP/1.1 413");
  harness.settle();
  EXPECT_EQ(server->connections(), 1u);  // closed, it would be reset, and the answer lost
  stream.next_layer().close();
  harness.settle();
  EXPECT_EQ(server->connections(), 0u);
}

TEST_F(PlatformHttpTls, RefusesFilesThatAreNoCertificates) {
  const TestCertificate one("127.0.0.1");
  const TestCertificate two("127.0.0.1");
  EXPECT_FALSE(make_server_tls(one.key(), one.key()));
  EXPECT_FALSE(make_server_tls(one.certificate(), two.key()));
  EXPECT_FALSE(make_server_tls(one.certificate(), "/no/such/file"));
  ClientTls client;
  client.ca_file = "/no/such/file";
  EXPECT_FALSE(make_client_tls(client));
}

}  // namespace
}  // namespace drom::http
