// `smtp` and `smtps`: a send hands a mail to a server.
#include "base/error_reason.hpp"
#include "base/lazy_library.hpp"
#include "base/text.hpp"
#include "connectors/smtp/composer.hpp"
#include "connectors/smtp/greeting.hpp"
#include "connectors/smtp/sessions.hpp"
#include "expr/guess.hpp"
#include "net/http/wire/url.hpp"
#include "spi/call_record.hpp"
#include "spi/capabilities.hpp"
#include "spi/checkup.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/traits.hpp"

namespace drom::smtp {
namespace {

constexpr const char* kStartTls = "mail.smtp.starttls.enable";
constexpr const char* kRequiredTls = "mail.smtp.starttls.required";
constexpr const char* kMechanisms = "mail.smtp.auth.mechanisms";
constexpr const char* kSendPartial = "mail.smtp.sendpartial";
constexpr const char* kGreeting = "mail.smtp.localhost";
constexpr const char* kRefusedHeader = "CamelMailRefusedRecipients";

struct SmtpOptions {
  Server server;
  credentials::Login login;
  Composer composer;
  size_t connections_max = 0;
  bool transacted = true;
  std::string fixed_sender;
};

class SmtpProducer final : public Producer, public Receiver, public RemoteCall, public KeptForm {
 public:
  // A mailbox can be reached through any server, so all mails share one scope of ids.
  SmtpProducer(SmtpOptions options, BuildContext& context)
      : Receiver(context, {.endpoint = "smtp:", .third_party = true}),
        o_(std::move(options)),
        sessions_(Sessions::shared(o_.server, o_.login, o_.connections_max, context)) {}

  bool defers_in_transaction() const override { return o_.transacted; }
  bool repeatable(const Exchange&) const override { return false; }
  std::string service() const override { return o_.server.target.place(); }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> sent = co_await send(exchange, scope);
      if (!sent) exchange.fail(std::move(sent.error()));
    }
  }
  std::optional<Result<SendPreview>> preview(const Exchange& exchange,
                                             Scope& scope) const override {
    const Result<Mail> mail = o_.composer.compose(exchange, scope, *this);
    if (!mail) return mail.error();
    return SendPreview{.ids = {mail->id}, .content_type = mail->text_type};
  }

 private:
  async<Result<void>> send(Exchange& exchange, Scope& scope) {
    const Result<Mail> mail = o_.composer.compose(exchange, scope, *this);
    Submitted out{mail ? Result<void>() : mail.error(), {}};
    if (mail) out = co_await submit(submission_of(*mail), scope);
    // A policy repeats, and a saga does not compensate, what has not reached the server.
    if (const auto record = attached<CallRecord>(exchange))
      ++(out.result || out.in_doubt ? record->sent : record->unsent);
    Headers& headers = exchange.message.headers;
    if (mail) headers.set("CamelMailMessageId", message_id(*mail));
    headers.erase(kRefusedHeader);
    List refused;
    for (const Refusal& one : out.refused) {
      refused.emplace_back(one.address);
      if (out.result)
        scope.log.warn(scope.route, o_.server.url() + " took the mail, but not for " + one.address +
                                        ": " + one.reply);
    }
    if (!refused.empty()) headers.set(kRefusedHeader, std::move(refused));
    co_return out.result;
  }

  // The error of a guess must come before the mail is sent, so the first mail stops at a
  // server that offers no login.
  async<Submitted> submit(std::shared_ptr<Submission> submission, Scope& scope) {
    submission->needs_login = !goes_without_login_;
    Submitted out = co_await sessions_->submit(submission);
    if (!out.lacks_login) co_return out;
    Result<void> allowed = guessed(scope.eval(), {Guess::no_effect, "no-login", Certainty::certain},
                                   kNoLogin, kNoLoginCure);
    if (!submission->needs_login || out.in_doubt) co_return out;
    if (!allowed) {
      deny_all(allowed.error());
      out.result = std::move(allowed);
      co_return out;
    }
    goes_without_login_ = true;
    submission->needs_login = false;
    co_return co_await sessions_->submit(submission);
  }

  static std::shared_ptr<Submission> submission_of(const Mail& mail) {
    auto out = std::make_shared<Submission>();
    out->sender = mail.from.front().address;
    for (const Mailboxes* const field : {&mail.to, &mail.cc, &mail.bcc})
      for (const Mailbox& one : *field)
        if (std::ranges::count(out->recipients, one.address) == 0)
          out->recipients.push_back(one.address);
    out->text = write_mail(mail);
    return out;
  }

  SmtpOptions o_;
  std::shared_ptr<Sessions> sessions_;
  bool goes_without_login_ = false;
};

async<> examine_server(SmtpOptions options, Shard shard, Findings& out) {
  const Server& server = options.server;
  if (skips_computed_host(server.target.host, out)) co_return;
  Sessions sessions(server, options.login, 1, shard);
  const Submitted tried = co_await sessions.submit(std::make_shared<Submission>());
  if (!tried.result) co_return out.cannot_connect(tried.result.error());
  out.ok(server.target.tls || server.starts_tls ? "connects with TLS" : "connects without TLS");
  if (tried.lacks_login) out.warning(ailment::kRights, kNoLogin, kNoLoginCure);
  if (options.fixed_sender.empty()) co_return;
  // Servers refuse a greeting, or the lack of a login, only at the first recipient. What they say
  // about that recipient does not count, since the mails have others.
  const auto question = std::make_shared<Submission>();
  question->sender = options.fixed_sender;
  const Submitted asked = co_await sessions.submit(question);
  if (!asked.result && asked.result.error().kind == ErrorKind::denied)
    out.warning(ailment::kRights, asked.result.error().what, asked.result.error().hint);
}

class SmtpEndpoint final : public Endpoint, public Examined {
 public:
  SmtpEndpoint(SmtpOptions options, BuildContext& context)
      : o_(std::move(options)), context_(context) {}

  // A captured send finds its options by this name.
  std::string uri() const override { return source() + "?mail=" + o_.composer.digest(); }
  std::string source() const override { return o_.server.url(); }
  EndpointTraits traits() const override {
    return {.semantics = DeliverySemantics{.obeyed_headers = {"CamelMailAlternativeBody"}}};
  }
  DoctorCheck check(EndpointUse) override {
    return {.server = o_.server.id() + o_.login.id(),
            .run = std::bind_front(examine_server, o_, context_.shard()),
            .subject = source()};
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<SmtpProducer>(o_, context_));
  }

 private:
  SmtpOptions o_;
  BuildContext& context_;
};

template <bool kTls>
ConfigSpec smtp_spec() {
  using enum OptionType;
  const auto wait = [](const char* name, const char* doc, const char* fallback) {
    return number_option(name, doc, fallback, 1, 86'400'000, duration);
  };
  ConfigSpec spec;
  spec.name = kTls ? "smtps" : "smtp";
  spec.title = kTls ? "SMTPS" : "SMTP";
  spec.doc = std::string("Sends the body as a mail, ") +
             (kTls ? "over TLS from the first byte (port 465). " : "with STARTTLS (port 25). ") +
             "Message-ID is the same at every attempt. A reply of 4xx is a temporary error, and "
             "5xx a permanent one. Inside a transaction the send waits for the commit.";
  spec.syntax = spec.name + ":host:port";
  spec.produces = true;
  spec.options = {{.name = "host",
                   .doc = "The server, as host, host:port or username@host:port.",
                   .example = "mail.example.com",
                   .required = true,
                   .path = true}};
  Composer::add_options(spec);
  for (OptionSpec one : {
           number_option("port", "The port, if `host` has none.", kTls ? "465" : "25", 1, 65535),
           option("username", text, "The user to log in as."),
           secret("password", "The password, or the token for OAuth."),
           option(kMechanisms, text,
                  "How to log in: PLAIN, LOGIN or CRAM-MD5 with a password, XOAUTH2 or OAUTHBEARER "
                  "with a token.",
                  "PLAIN LOGIN"),
           flag(kStartTls,
                "Whether smtp: requires STARTTLS. Default: unless the host is this machine.", ""),
           flag(kRequiredTls, "True requires STARTTLS in any case."),
           flag(kSendPartial, "Sends to the other recipients if some are refused for good."),
           option(kGreeting, text,
                  "The name after EHLO. Default: the name of this machine if it is a full one, "
                  "else its address.",
                  "", "app.example.com"),
           inert_option("mail.smtp.auth", boolean, "a username asks for a login"),
           wait("connectionTimeout", "How long connecting and logging in may take.", "30s"),
           wait("timeout", "How long a mail may take, and the wait for a connection.", "2m"),
           number_option("maxConnections", "How many mails go to the server at once.", "4", 1, 100),
           flag("transacted", "Inside a transaction, waits for the commit.", "true"),
       })
    spec.options.push_back(std::move(one));
  credentials::add_option(spec.options);
  net::add_tls_options(spec.options);
  spec.foreign = {{"mail.", "leave it out; `drom doc smtp` lists the properties that there are"},
                  {"alternativeBodyHeader", "write alternativeBody: ${header.NAME}"},
                  {"authenticator", "name a bean in credentialsProvider"},
                  {"debugMode", "leave it out: errors have the reply of the server"},
                  {"sslContextParameters", "write caFile, certificateFile and keyFile"}};
  spec.example = "- to:\n    uri: " + spec.name +
                 ":mail.example.com\n    parameters: { from: shop@example.com, to: "
                 "ops@example.com, subject: \"Order ${header.id}\" }\n";
  return spec;
}

Result<void> read_mechanisms(const Config& config, Server& out) {
  std::string names = ascii_lower(config.text(kMechanisms));
  std::ranges::replace(names, ',', ' ');
  for (std::string name : fields_of<std::string>(names, ' ')) {
    if (name.empty()) continue;
    const bool token = is_among(name, {"xoauth2", "oauthbearer"});
    if ((!token && !is_among(name, {"plain", "login", "cram-md5"})) ||
        (!out.mechanisms.empty() && token != out.with_token))
      return Error(ErrorKind::config, std::string(kMechanisms) + " cannot have '" + name + "' here",
                   "write some of PLAIN, LOGIN and CRAM-MD5, or of XOAUTH2 and OAUTHBEARER");
    out.with_token = token;
    name = ascii_upper(name);
    out.mechanisms += (out.mechanisms.empty() ? "AUTH=" : ";AUTH=") + name;
  }
  return {};
}

Result<Server> read_server(const Config& config, const std::string& host, bool tls) {
  Result<http::Url> url = http::parse_url("http://" + host);
  if (!url || url->path != "/")
    return Error(ErrorKind::config, "the mail server is not written as host or host:port",
                 "write it like smtp://mail.example.com:587");
  Server out;
  out.target = url->target;
  out.target.tls = tls;
  if (host.find(':', host.find(']') + 1) == kNone)
    out.target.port = static_cast<uint16_t>(config.integer("port"));
  const bool wanted = config.has(kStartTls) ? config.flag(kStartTls)
                                            : !credentials::is_this_machine(out.target.host);
  out.starts_tls = !tls && (wanted || config.flag(kRequiredTls));
  Result<void> read = net::read_tls(config, out.tls);
  if (read) read = read_mechanisms(config, out);
  if (!read) return read.error();
  out.greeting = config.text(kGreeting);
  if (!out.greeting.empty() && !is_greeting(out.greeting))
    return Error(ErrorKind::config, std::string(kGreeting) + " is no host name",
                 "write it like app.example.com, or an address like [192.0.2.7]");
  out.sends_partial = config.flag(kSendPartial);
  out.connect_timeout = config.duration("connectionTimeout");
  out.timeout = config.duration("timeout");
  return out;
}

template <bool kTls>
Result<std::unique_ptr<Endpoint>> make_smtp(const Config& config, BuildContext& context) {
  if (const Result<void> loaded = load_libraries("smtp"); !loaded) return loaded.error();
  const std::string& host = config.text("host");
  const size_t at = host.rfind('@');
  const std::string user = at == kNone ? "" : host.substr(0, at);
  if (user.find(':') != kNone)
    return Error(ErrorKind::config, "the address of the mail server has a password",
                 "write it in the option password");
  Result<Server> server = read_server(config, host.substr(at + 1), kTls);
  if (!server) return server.error();
  server->user = user;
  const Result<credentials::Login> login = credentials::read_login(
      config, context, {.user = "username"},
      {server->target.host, server->target.port, kTls || server->starts_tls});
  if (!login) return login.error();
  if (user.empty() && !config.has("username") && (config.has("password") || login->has_provider()))
    return Error(ErrorKind::config, "the login to the mail server has no user", "write username");
  const Result<Composer> composer = Composer::read(config, context);
  if (!composer) return composer.error();
  return std::unique_ptr<Endpoint>(std::make_unique<SmtpEndpoint>(
      SmtpOptions{*server, login->with_defaults({.user = user}), *composer,
                  static_cast<size_t>(config.integer("maxConnections")), config.flag("transacted"),
                  Composer::fixed_sender(config)},
      context));
}

}  // namespace
}  // namespace drom::smtp

namespace drom {

void register_smtp_connector(Registry& registry) {
  ComponentInfo info{"smtp", smtp::smtp_spec<false>, smtp::make_smtp<false>};
  info.stubbed_by_star = true;
  info.cure.id_option = "messageId";
  registry.add(info);
  info.scheme = "smtps";
  info.spec = smtp::smtp_spec<true>;
  info.make = smtp::make_smtp<true>;
  registry.add(info);
}

}  // namespace drom
