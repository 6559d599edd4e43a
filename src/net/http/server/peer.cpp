#include "net/http/server/peer.hpp"

#include <openssl/bio.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>

namespace drom::http {

std::string address_of(const boost::asio::ip::tcp::socket& socket) {
  using boost::asio::ip::address;
  boost::system::error_code ec;
  const address found = socket.remote_endpoint(ec).address();
  if (ec) return {};
  // A server on `::` sees IPv4 clients as mapped addresses.
  if (found.is_v6() && found.to_v6().is_v4_mapped())
    return make_address_v4(boost::asio::ip::v4_mapped, found.to_v6()).to_string();
  return found.to_string();
}

std::string certificate_subject(const SSL* connection) {
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      SSL_get1_peer_certificate(connection), X509_free);
  if (!certificate) return {};
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), BIO_free);
  // RFC 2253 format, without escaping non-ASCII characters.
  constexpr unsigned long kFlags =
      XN_FLAG_RFC2253 & ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB);
  if (!text ||
      X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate.get()), 0, kFlags) < 0)
    return {};
  char* data = nullptr;
  const long size = BIO_get_mem_data(text.get(), &data);
  return {data, static_cast<size_t>(size)};
}

}  // namespace drom::http
