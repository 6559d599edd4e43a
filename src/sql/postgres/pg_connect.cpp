// Connects without blocking the event loop.
#include "net/stream/public_address.hpp"
#include "rt/authorities.hpp"
#include "sql/driver_error.hpp"
#include "sql/postgres/pg_core.hpp"
#include "sql/postgres/pg_error.hpp"
#include "sql/postgres/postgres_database.hpp"

namespace drom::sql {
namespace {

bool is_public(const ServerAddress& address) {
  boost::system::error_code is_a_name;
  const auto ip =
      boost::asio::ip::make_address(address.ip.empty() ? address.host : address.ip, is_a_name);
  return !is_a_name && http::is_public_address(ip);
}

// Arrays for PQconnectStartParams; the strings stay in the arguments.
struct Parameters {
  std::vector<const char*> keywords;
  std::vector<const char*> values;
  std::string port;
  std::string url;
  std::string roots;

  Parameters(const PostgresOptions& options, const credentials::Credential& login,
             const ServerAddress& address, bool without_settings)
      : port(std::to_string(address.port)),
        url(without_settings ? without_options(options.url) : options.url) {
    // Later values win: first our defaults, then the URL, then the individual options.
    add("application_name", "drom");
    add("keepalives_idle", "30");
    add("keepalives_interval", "10");
    add("tcp_user_timeout", "60000");
    add("gssencmode", "disable");  // trying Kerberos costs file and name lookups
    if (!url.empty()) add("dbname", url.c_str());
    for (const auto& [keyword, value] : options.keywords) add(keyword.c_str(), value.c_str());
    if (!address.host.empty()) {
      add("host", address.host.c_str());
      add("hostaddr", address.ip.c_str());
      add("port", port.c_str());
    }
    if (options.verifies_public && is_public(address)) {
      add("sslmode", "verify-full");
      if (!options.has_own_roots) add("sslrootcert", (roots = authorities_file()).c_str());
    }
    if (!login.user.empty()) add("user", login.user.c_str());
    if (!login.secret.empty()) add("password", login.secret.c_str());
    add("client_encoding", "UTF8");
    add(nullptr, nullptr);
  }
  void add(const char* keyword, const char* value) {
    keywords.push_back(keyword);
    values.push_back(value);
  }
};

// They can also come from PGOPTIONS or a service file.
PgSettings startup_settings(PGconn* handle) {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> all(PQconninfo(handle),
                                                                           PQconninfoFree);
  for (const PQconninfoOption* one = all.get(); one && one->keyword; ++one)
    if (one->val && std::string_view(one->keyword) == "options") return parse_pg_settings(one->val);
  return {};
}

// Only libpq knows a password from PGPASSWORD or a password file. It has sent nothing yet.
credentials::LoginRequest login_request(const PGconn* handle) {
  const auto text = [](const char* value) { return std::string(value ? value : ""); };
  const std::string port = text(PQport(handle));
  return {text(PQhost(handle)) + ":" + (port.empty() ? "5432" : port), text(PQuser(handle)),
          text(PQpass(handle))};
}

// LDAP, PAM and PgBouncer have only the words, and a server in another language only the code.
bool refuses_password(std::string_view reason) {
  return reason.find("28P01") != reason.npos || reason.find("authentication failed") != reason.npos;
}

// `refused`: it failed after the server had asked for the password.
async<Result<PgHandle>> dial_as(PgCore& core, const PostgresOptions& options, FdWatcher& watcher,
                                const ServerPtr& server, const credentials::Credential& login,
                                bool& refused) {
  const Clock& real_clock = *core.real_clock;
  const std::string what = "cannot connect to PostgreSQL";
  const std::string& password = login.secret.empty() ? options.password : login.secret;
  SteadyTime deadline = real_clock.steady() + options.connect_timeout;
  const Parameters parameters(options, login, server->address, core.refuses_settings);
  // Reads files and can resolve a name, which blocks.
  const auto start = [&parameters] {
    return PQconnectStartParams(parameters.keywords.data(), parameters.values.data(), 1);
  };
  PGconn* const started = co_await core.dial_lane.call(start);
  PgHandle handle(started);
  if (!handle) co_return Error(ErrorKind::transient, what + ": out of memory");
  if (core.url_settings.empty()) core.url_settings = startup_settings(handle.get());
  PQsetErrorVerbosity(handle.get(), PQERRORS_VERBOSE);
  const credentials::LoginRequest request = login_request(handle.get());
  const SteadyTime asked = real_clock.steady();
  Result<credentials::LoginAttempt> guarded = co_await options.login.guard().begin(request);
  refused = !guarded;
  if (!guarded) co_return guarded.error();
  deadline += real_clock.steady() - asked;

  PostgresPollingStatusType wanted = PGRES_POLLING_WRITING;
  while (true) {
    if (PQstatus(handle.get()) == CONNECTION_BAD) wanted = PGRES_POLLING_FAILED;
    if (wanted == PGRES_POLLING_OK) break;
    if (wanted == PGRES_POLLING_FAILED) {
      Error error = pg_login_error(what, PQerrorMessage(handle.get()), password);
      refused = PQconnectionUsedPassword(handle.get()) != 0 && error.type != kTooManySessions;
      if (refused && refuses_password(PQerrorMessage(handle.get()))) guarded->refused(error);
      co_return error;
    }
    const auto left = std::chrono::ceil<milliseconds>(deadline - real_clock.steady());
    FdWatcher::Event event = FdWatcher::Event::timeout;
    if (left.count() > 0) {
      // The socket may be another one after each step (several hosts, a refused TLS offer).
      watcher.assign(PQsocket(handle.get()));
      const auto interest =
          wanted == PGRES_POLLING_READING ? FdWatcher::Interest::read : FdWatcher::Interest::write;
      const Counted waiting(watcher.outside().answers);
      const ServerFinder::Waiting watched(core.servers);
      const Server::Tie tie(server, PQsocket(handle.get()));
      event = co_await watcher.wait(interest, left);
      watcher.forget();
    }
    if (event == FdWatcher::Event::timeout)
      co_return Error(ErrorKind::not_connected,
                      what + (core.servers.has_list() ? " at " + server->address.text() : "") +
                          ": no session within " + drom::to_string(options.connect_timeout),
                      "check host and port; connectTimeout sets the time");
    wanted = PQconnectPoll(handle.get());
  }
  guarded->accepted();
  PQsetErrorVerbosity(handle.get(), PQERRORS_DEFAULT);
  if (PQsetnonblocking(handle.get(), 1) != 0)
    co_return pg_not_connected(what, PQerrorMessage(handle.get()), password);
  watcher.assign(PQsocket(handle.get()));
  co_return std::move(handle);
}

async<Result<PgHandle>> dial_at(PgCore& core, const PostgresOptions& options, FdWatcher& watcher,
                                const ServerPtr& server) {
  const credentials::Login source =
      core.servers.has_list() ? options.login.at(server->address.host, server->address.port)
                              : options.login;
  for (bool first = true;; first = false) {
    Result<credentials::Credential> login = credentials::Credential();
    if (source.changes()) login = co_await source.get();
    if (!login) co_return std::move(login.error());
    bool refused = false;
    Result<PgHandle> handle = co_await dial_as(core, options, watcher, server, *login, refused);
    if (!handle && handle.error().type == kNotSupported && !core.url_settings.empty()) {
      core.refuses_settings = true;
      handle = co_await dial_as(core, options, watcher, server, *login, refused);
    }
    if (!refused || !first) co_return handle;
    const bool replaced = co_await source.replace(*login);
    if (!replaced) co_return handle;
  }
}

// By the server, or by target_session_attrs. libpq gives no SQLSTATE for either.
bool is_refusal(const std::string& text) {
  const auto has = [&text](const char* word) { return text.find(word) != std::string::npos; };
  return has("FATAL") || has("read-only") || has("hot standby");
}

}  // namespace

void PgConnection::on_notice(void* self, const PGresult* notice) {
  auto& connection = *static_cast<PgConnection*>(self);
  const char* severity = PQresultErrorField(notice, PG_DIAG_SEVERITY);
  const char* text = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
  connection.log_.debug("sql", "'" + connection.options_.name + "': server says " +
                                   std::string(severity ? severity : "NOTICE") + ": " +
                                   (text ? text : ""));
}

async<Result<std::unique_ptr<PgConnection>>> PgConnection::connect(PgCore& core) {
  std::unique_ptr<PgConnection> self(new PgConnection(core));
  Result<void> ready = co_await self->dial();
  if (!ready) co_return ready.error();
  ready = co_await self->set_up();
  if (!ready) co_return ready.error();
  co_return std::move(self);
}

async<ServerProbe> PgConnection::probe(PgCore& core, ServerPtr server) {
  PgConnection self(core);
  self.server_ = std::move(server);
  Result<void> done = co_await self.dial();
  if (done && !(self.send_text("SHOW transaction_read_only") && PQpipelineSync(self.handle_.get())))
    done = self.lost();
  Answers answers;
  if (done) done = co_await self.collect(answers, core.options.connect_timeout);
  if (!done) co_return ServerProbe{done.error(), is_refusal(done.error().what)};
  const PGresult* const answer = answers.list.empty() ? nullptr : answers.list[0].get();
  const bool read_only =
      PQntuples(answer) == 1 && std::string_view(PQgetvalue(answer, 0, 0)) == "on";
  co_return ServerProbe{read_only ? ServerRole::read_only : ServerRole::writable};
}

ServerFinder::Plan PgCore::plan() {
  ServerFinder::Plan out = pg_hosts(options);
  out.probe = [this](ServerPtr server) { return PgConnection::probe(*this, std::move(server)); };
  return out;
}

async<Result<PgHandle>> pg_dial(PgCore& core, const PostgresOptions& options, FdWatcher& watcher,
                                ServerPtr& server) {
  if (server) co_return co_await dial_at(core, options, watcher, server);
  for (bool first = true;; first = false) {
    const Result<ServerPtr> chosen = co_await core.servers.choose();
    if (!chosen) co_return chosen.error();
    server = *chosen;
    Result<PgHandle> handle = co_await dial_at(core, options, watcher, server);
    if (!handle && handle.error().type != kTooManySessions) server->doubted = true;
    if (handle || !first) co_return handle;
    const bool replaced = co_await core.servers.replaces(server);
    if (!replaced) co_return handle;
  }
}

async<Result<void>> PgConnection::dial() {
  Result<PgHandle> dialled = co_await pg_dial(core_, options_, watcher_, server_);
  if (!dialled) co_return std::move(dialled.error());
  handle_ = std::move(*dialled);
  tie_.emplace(server_, PQsocket(handle_.get()));
  PQsetNoticeReceiver(handle_.get(), &PgConnection::on_notice, this);
  if (!PQenterPipelineMode(handle_.get())) co_return lost();
  co_return Result<void>();
}

}  // namespace drom::sql
