#include <boost/asio/ssl/verify_context.hpp>

#include "net/stream/tls.hpp"

namespace drom::http {

Result<TlsContext> pinned_tls(const std::string& file) {
  ClientTls files;
  files.ca_file = file;
  Result<TlsContext> context = make_client_tls(files);
  if (!context) return context;
  context = net::latest(*context);  // one that never reloads, which would drop the callback
  const std::unique_ptr<BIO, int (*)(BIO*)> pem(BIO_new_file(file.c_str(), "r"), BIO_free);
  const std::shared_ptr<X509> own(
      pem ? PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr) : nullptr, X509_free);
  (*context)->set_verify_callback([own](bool, boost::asio::ssl::verify_context& check) {
    return own && X509_cmp(X509_STORE_CTX_get0_cert(check.native_handle()), own.get()) == 0;
  });
  return context;
}

}  // namespace drom::http
