// A user's code that calls client libraries itself, before Dromedary has loaded any. It prints the
// libraries that are in the process afterwards.
#include <libpq-fe.h>
#include <openssl/ssl.h>
#include <sqlite3.h>

#include <cstdio>
#include <cstdlib>

#include "base/lazy_library.hpp"

namespace {

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "failed: %s\n", what);
  std::exit(1);
}

}  // namespace

// Each object passes between a function that Dromedary calls too and one that it does not call.
extern "C" void call_clients() {
  sqlite3* database = nullptr;
  sqlite3_open_v2(":memory:", &database, SQLITE_OPEN_READWRITE, nullptr);
  require(database && sqlite3_memory_used() > 0, "one copy of SQLite counts the memory");
  sqlite3_close_v2(database);
  require(drom::load_libraries("sqlite").ok(), "Dromedary finds SQLite");

  PGresult* const result = PQmakeEmptyPGresult(nullptr, PGRES_TUPLES_OK);
  require(PQresultStatus(result) == PGRES_TUPLES_OK, "libpq reads its result");
  PQclear(result);

  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  require(context && SSL_CTX_get_timeout(context) > 0, "OpenSSL reads its context");
  SSL_CTX_free(context);

  std::FILE* const maps = std::fopen("/proc/self/maps", "r");
  for (int letter = 0; (letter = std::fgetc(maps)) != EOF;) std::putchar(letter);
  std::fclose(maps);
}
