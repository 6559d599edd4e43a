#include "connectors/smtp/dialog.hpp"

#include "base/answer.hpp"
#include "base/base64.hpp"
#include "base/error_reason.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom::smtp {
namespace {

constexpr size_t kReplyBytesMax = 400;

// Each phrase has a blank, so an address that the server repeats cannot form it.
bool says(std::string_view reply, std::string_view phrase) {
  return ascii_lower(reply).find(phrase) != kNone;
}

// RFC 5321, 4.5.3.1.10. Old servers say 552, which also stands for a full mailbox.
bool is_too_many(std::string_view reply) {
  return reply.starts_with("452") || says(reply, " too many recipients") ||
         (reply.starts_with("552") && (says(reply, " 5.5.3 ") || says(reply, " too many ")));
}

// Postfix says so only at the recipients, with the codes that it also has for them.
bool refuses_greeting(std::string_view reply) {
  return says(reply, " helo ") || says(reply, " ehlo ");
}

// Only a refused recipient or size is final. Any other refusal can concern all mail, as a used-up quota
// does. The codes are those of RFC 3463, and the one by which Microsoft 365 refuses a recipient.
bool is_of_bad_mail(std::string_view reply, bool of_recipient) {
  const std::string_view status = reply.substr(std::min<size_t>(reply.size(), 4));
  if (!status.starts_with("5."))
    return reply.starts_with("552") ||
           (of_recipient && is_among(reply.substr(0, 3), {"501", "550", "551", "553"}));
  return is_among(status.substr(0, 6), {"5.1.1 ", "5.1.2 ", "5.1.3 ", "5.2.3 ", "5.3.4 "}) ||
         (of_recipient && (is_among(status.substr(0, 4), {"5.1.", "5.2.", "5.5."}) ||
                           status.starts_with("5.4.1 ")));
}

// XOAUTH2 gives the reason as a challenge in base64, at which libcurl ends the dialog.
Error refused_login(const Server& server, std::string_view reply) {
  const std::optional<std::string> reason =
      reply.starts_with("334 ") ? decode_base64(reply.substr(4)) : std::nullopt;
  return {ErrorKind::denied,
          server.url() + " refused the " + (server.with_token ? "token" : "login"),
          std::string(kAnswerPrefix) +
              std::string(reason && is_plain_text(*reason) ? trim(*reason, "\r\n") : reply)};
}

const char* login_hint(const Server& server) {
  return server.with_token ? "; check username, and the scope and the expiry of the token"
                           : "; check username, password and mail.smtp.auth.mechanisms";
}

}  // namespace

void Dialog::on_command(std::string_view line) {
  if (stage == Stage::login && (line.starts_with("EHLO ") || line.starts_with("HELO ")))
    link.logged_in = false;
  if (line.starts_with("AUTH ")) tried_login = true;
  if (line.starts_with("MAIL FROM:")) stage = Stage::sender;
  if (line.starts_with("RCPT TO:")) stage = Stage::recipient;
  if (line.starts_with("DATA\r")) stage = Stage::data;
  if (line.starts_with("QUIT\r")) quit = true;
  if (!quit) reply.clear();
}

void Dialog::on_reply(std::string_view line) {
  if (quit || line.size() < 4) return;
  if (!continued) reply.clear();
  reply = abbreviated(
      reply + (continued ? " " : "") + valid_utf8(trim(line.substr(continued ? 4 : 0), "\r\n")),
      kReplyBytesMax, kReplyBytesMax);
  continued = line[3] == '-';
  if (stage == Stage::login && reply.starts_with("235")) link.logged_in = true;
  if (continued || stage != Stage::recipient || answered == recipients.size()) return;
  if (purpose == Purpose::whole && fitting == 0 && is_too_many(reply))
    fitting = answered - refused.size();
  if (fitting == 0 && !reply.starts_with('2')) refused.push_back({recipients[answered], reply});
  ++answered;
}

// A recipient who is refused for now decides, since a later attempt can reach all.
const Refusal* Dialog::obstacle() const {
  for (const Refusal& one : refused)
    if (!one.reply.starts_with('5')) return &one;
  const bool goes = server.sends_partial && refused.size() < recipients.size();
  return refused.empty() || goes ? nullptr : &refused.front();
}

Error Dialog::refusal_error() const {
  const Refusal* const recipient = obstacle();
  const std::string& said = recipient ? recipient->reply : reply;
  const std::string code = said.substr(0, 3);
  const bool of_greeting = refuses_greeting(said);
  // RFC 4954: these codes ask for a login or for TLS.
  const bool of_all = stage == Stage::login || of_greeting ||
                      is_among(code, {"530", "534", "535", "538"}) ||
                      says(said, " client host rejected");
  const std::string what = of_greeting              ? "the greeting " + link.greeting
                           : of_all                 ? "the connection or the login"
                           : recipient              ? separated(refused, ", ", &Refusal::address)
                           : stage == Stage::sender ? "the sender or the size"
                                                    : "the mail";
  Error out(of_all ? ErrorKind::denied : ErrorKind::rejected,
            server.url() + " refused " + what + " (" + code + ")",
            std::string(kAnswerPrefix) + said);
  if (!code.starts_with('5')) out.kind = of_all ? ErrorKind::not_connected : ErrorKind::transient;
  if (out.kind == ErrorKind::rejected && !is_of_bad_mail(said, recipient)) mark_unknown(out);
  if (of_greeting)
    out.hint += "; write the full name of this machine in mail.smtp.localhost";
  else if (lacks_login())
    out.hint += std::string("; ") + kNoLogin;
  else if (out.kind == ErrorKind::denied)
    out.hint += login_hint(server);
  if (out.kind == ErrorKind::rejected && recipient && refused.size() < recipients.size())
    out.hint += "; mail.smtp.sendpartial=true sends it to the others";
  out.type = "jakarta.mail.SendFailedException";
  return out;
}

Error Dialog::error(CURLcode code) const {
  // Not `denied`, which would count against the password.
  if (mail.needs_login && lacks_login()) return {ErrorKind::not_connected, kNoLogin, kNoLoginCure};
  Error out(ErrorKind::denied,
            server.url() + ": " + (problem[0] != 0 ? problem.data() : curl_easy_strerror(code)));
  if (code == CURLE_USE_SSL_FAILED && !reply.starts_with('4')) {
    out.hint = "smtps: is for port 465; mail.smtp.starttls.enable=false sends without TLS";
  } else if (obstacle() || is_refused()) {
    return refusal_error();
  } else if (code == CURLE_LOGIN_DENIED && tried_login) {
    out = refused_login(server, reply);
    out.hint += login_hint(server);
  } else if (code == CURLE_LOGIN_DENIED) {
    out.hint = "the server offers none of mail.smtp.auth.mechanisms";
  } else if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
             code == CURLE_SSL_CERTPROBLEM) {
    out.hint = "check the host name, caFile and certificateFile";
  } else if (stage == Stage::login) {
    out.kind = ErrorKind::not_connected;
    out.hint = "check host and port: smtps: is for port 465, smtp: for 25 and 587";
  } else {
    out.kind = code == CURLE_OPERATION_TIMEDOUT ? ErrorKind::timeout : ErrorKind::transient;
  }
  return out;
}

}  // namespace drom::smtp
