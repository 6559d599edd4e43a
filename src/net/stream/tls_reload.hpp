// Certificates that change on disk. A context from reloading() remembers its files, and whoever
// makes a connection asks latest() for the context to use. Open connections keep theirs. Any
// thread.
#pragma once

#include <functional>

#include "net/stream/tls_options.hpp"

struct ssl_ctx_st;

namespace drom {
class Log;
}

namespace drom::net {

// Calls `load` now, and again when one of `files` has changed; empty names are skipped. `log` may
// be null; else it outlives all connections. Errors: those of the first load.
Result<TlsContext> reloading(std::vector<std::string> files,
                             std::function<Result<TlsContext>()> load, Log* log);

// The last context that could be loaded. Costs one stat() for each file, so it is for a new
// connection, not for a message. A context that is not from reloading() is returned as it is.
TlsContext latest(const TlsContext& context);

// The following serve libraries that make their own contexts.

// Gives `foreign` the latest authorities and identity of `context`.
void copy_latest(const TlsContext& context, ssl_ctx_st* foreign);

// For a library that hides its context. Contexts that this thread makes while the object lives use
// changed files of `context` from their next handshake on. Does nothing with a null context.
class FollowLatest {
 public:
  enum class Parts : uint8_t { identity, all };
  FollowLatest(TlsContext context, Parts parts);
  ~FollowLatest();
  FollowLatest(const FollowLatest&) = delete;
  FollowLatest& operator=(const FollowLatest&) = delete;
};

struct TlsPem {
  std::string authorities, chain, key;  // the key is not encrypted
  bool operator==(const TlsPem&) const = default;
};
TlsPem pem_of(const TlsContext& context);

}  // namespace drom::net
