#include "net/stream/tls_reload.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <boost/asio/ssl/context.hpp>
#include <mutex>

#include "drom/rt/log.hpp"

namespace drom::net {
namespace {

// A load can also fail for lack of descriptors, which no change of the files follows.
constexpr unsigned kAsksPerRetry = 32;

// stat() follows links, so this also changes when Kubernetes swaps the folder behind them.
std::vector<int64_t> stamp_of(const std::vector<std::string>& files) {
  std::vector<int64_t> out;
  for (const std::string& file : files) {
    struct stat is{};
    if (::stat(file.c_str(), &is) != 0) is = {};
    out.insert(out.end(), {static_cast<int64_t>(is.st_ino), is.st_size, is.st_mtim.tv_sec,
                           is.st_mtim.tv_nsec, is.st_ctim.tv_sec, is.st_ctim.tv_nsec});
  }
  return out;
}

struct Reloader {
  TlsContext latest() {
    const std::lock_guard lock(mutex);
    // Taken before the load, so that a change during it causes another one.
    std::vector<int64_t> now = stamp_of(files);
    if (asks_since_failure > 0) ++asks_since_failure;
    if (now == stamp && (asks_since_failure == 0 || asks_since_failure % kAsksPerRetry != 0))
      return good;
    stamp = std::move(now);
    Result<TlsContext> loaded = load();
    ERR_clear_error();
    if (loaded) {
      good = std::move(*loaded);
      if (log) log->info("tls", "new connections use the changed files of '" + files[0] + "'");
    } else if (log && asks_since_failure == 0) {
      log->warn("tls", "the previous certificates stay in use: " + loaded.error().message());
    }
    asks_since_failure = loaded ? 0 : 1;
    return good;
  }

  std::vector<std::string> files;
  std::function<Result<TlsContext>()> load;
  Log* log = nullptr;
  std::mutex mutex;  // guards the rest
  std::vector<int64_t> stamp;
  TlsContext good;
  uint64_t asks_since_failure = 0;  // 0: the last load was good
};

// The deleter of a context from reloading(), where latest() finds the reloader.
struct Origin {
  void operator()(boost::asio::ssl::context*) { *this = {}; }
  TlsContext first;
  std::shared_ptr<Reloader> reloader;
};

struct Identity {
  explicit Identity(SSL_CTX* context)
      : certificate(SSL_CTX_get0_certificate(context)), key(SSL_CTX_get0_privatekey(context)) {
    if (certificate) SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  }
  X509* certificate;  // null: none
  EVP_PKEY* key;
  STACK_OF(X509) * chain = nullptr;
};

struct Followed {
  TlsContext context;
  FollowLatest::Parts parts;
};
// lint: allow(global) OpenSSL's hook for new contexts has no other way to learn who makes one
thread_local const Followed* followed = nullptr;

int followed_index();

void on_handshake(const SSL* connection, int where, int) {
  if ((where & SSL_CB_HANDSHAKE_START) == 0 || SSL_in_before(connection) == 0) return;
  SSL* const ssl = const_cast<SSL*>(connection);
  const auto& own =
      *static_cast<Followed*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), followed_index()));
  const TlsContext now = latest(own.context);
  if (now == own.context) return;
  if (own.parts == FollowLatest::Parts::all)
    SSL_set1_verify_cert_store(ssl, SSL_CTX_get_cert_store(now->native_handle()));
  const Identity identity(now->native_handle());
  if (!identity.certificate) return;
  SSL_certs_clear(ssl);  // the old key may be of another type, which has its own slot
  SSL_use_cert_and_key(ssl, identity.certificate, identity.key, identity.chain, 1);
}

int followed_index() {
  static const int index = SSL_CTX_get_ex_new_index(
      0, nullptr,
      [](void* context, void*, CRYPTO_EX_DATA* data, int at, long, void*) {
        if (!followed) return;
        CRYPTO_set_ex_data(data, at, new Followed(*followed));
        SSL_CTX_set_info_callback(static_cast<SSL_CTX*>(context), on_handshake);
      },
      nullptr,
      [](void*, void* own, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<Followed*>(own);
      });
  return index;
}

std::string written(const std::function<void(BIO*)>& write) {
  const std::unique_ptr<BIO, int (*)(BIO*)> memory(BIO_new(BIO_s_mem()), BIO_free);
  write(memory.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return size > 0 ? std::string(text, static_cast<size_t>(size)) : std::string();
}

}  // namespace

Result<TlsContext> reloading(std::vector<std::string> files,
                             std::function<Result<TlsContext>()> load, Log* log) {
  std::erase(files, "");
  if (files.empty()) return load();
  auto reloader = std::make_shared<Reloader>();
  reloader->stamp = stamp_of(files);
  Result<TlsContext> first = load();
  if (!first) return first;
  reloader->files = std::move(files);
  reloader->load = std::move(load);
  reloader->log = log;
  reloader->good = *first;
  return TlsContext(first->get(), Origin{*first, std::move(reloader)});
}

TlsContext latest(const TlsContext& context) {
  const Origin* const origin = std::get_deleter<Origin>(context);
  return origin ? origin->reloader->latest() : context;
}

void copy_latest(const TlsContext& context, SSL_CTX* foreign) {
  const TlsContext now = latest(context);
  SSL_CTX_set1_cert_store(foreign, SSL_CTX_get_cert_store(now->native_handle()));
  if (const Identity identity(now->native_handle()); identity.certificate)
    SSL_CTX_use_cert_and_key(foreign, identity.certificate, identity.key, identity.chain, 1);
}

FollowLatest::FollowLatest(TlsContext context, Parts parts) {
  if (!context) return;
  followed_index();
  followed = new Followed{std::move(context), parts};
}

FollowLatest::~FollowLatest() { delete std::exchange(followed, nullptr); }

TlsPem pem_of(const TlsContext& context) {
  TlsPem out;
  out.authorities = written([&](BIO* to) {
    auto* const all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context->native_handle()));
    for (int i = 0; i < sk_X509_num(all); ++i) PEM_write_bio_X509(to, sk_X509_value(all, i));
    sk_X509_pop_free(all, X509_free);
  });
  const Identity identity(context->native_handle());
  if (!identity.certificate) return out;
  out.chain = written([&](BIO* to) {
    PEM_write_bio_X509(to, identity.certificate);
    for (int i = 0; i < sk_X509_num(identity.chain); ++i)
      PEM_write_bio_X509(to, sk_X509_value(identity.chain, i));
  });
  out.key = written([&](BIO* to) {
    PEM_write_bio_PrivateKey(to, identity.key, nullptr, nullptr, 0, nullptr, nullptr);
  });
  return out;
}

}  // namespace drom::net
