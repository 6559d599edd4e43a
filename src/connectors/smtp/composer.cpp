#include "connectors/smtp/composer.hpp"

#include "base/charset.hpp"
#include "base/hex.hpp"
#include "base/pdf.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "expr/guess.hpp"
#include "spi/step_support.hpp"

namespace drom::smtp {
namespace {

constexpr size_t kIdBytesMax = 200;

// The first `sign` outside quotes and ${...}.
size_t find_sign(std::string_view text, char sign) {
  bool in_quotes = false;
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '{' && (depth > 0 || (at > 0 && text[at - 1] == '$'))) {
      ++depth;
    } else if (depth > 0) {
      depth -= c == '}' ? 1 : 0;
    } else if (in_quotes && c == '\\') {
      ++at;
    } else if (c == '"') {
      in_quotes = !in_quotes;
    } else if (c == sign && !in_quotes) {
      return at;
    }
  }
  return kNone;
}

std::vector<std::string_view> entries_in(std::string_view text) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    out.push_back(text.substr(0, find_sign(text, ',')));
    text.remove_prefix(std::min(out.back().size() + 1, text.size()));
  }
  return out;
}

// `address`, `name <address>` or `"name" <address>`. The address is not checked.
Mailbox mailbox_in(std::string_view text) {
  text = trim(text, " \t\r\n");
  const size_t open = find_sign(text, '<');
  if (open == kNone || !text.ends_with('>')) return {"", std::string(text)};
  Mailbox out{std::string(trim(text.substr(0, open))),
              std::string(text.substr(open + 1, text.size() - open - 2))};
  if (out.name.size() < 2 || !out.name.starts_with('"') || !out.name.ends_with('"')) return out;
  const std::string in_quotes = std::exchange(out.name, "");
  for (size_t at = 1; at + 1 < in_quotes.size(); ++at)
    out.name += in_quotes[in_quotes[at] == '\\' ? ++at : at];
  return out;
}

Error no_address(ErrorKind kind, const std::string& place, std::string_view text) {
  std::string shown = abbreviated(valid_utf8(text), 80, 77);
  std::ranges::replace_if(shown, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return {kind, place + " has '" + shown + "', which is not one mail address",
          "write `ann@example.com` or `Ann <ann@example.com>`, with commas between them; "
          "a ${...} gives one address"};
}

Result<std::string> evaluated(const ExpressionPtr& expression, const Exchange& exchange,
                              const EvalScope& scope) {
  const Result<Value> value = expression ? expression->evaluate(exchange, scope) : Value();
  if (!value) return value.error();
  return value->to_text();
}

Result<void> attach_files(const Value& files, const EvalScope& scope, Mail& mail) {
  if (files.is_null())
    return guessed(scope, Guess::missing_part, "attachments finds nothing, so the mail has none",
                   "check the name; for a mail without attachments, give an empty list");
  for (const Value& file : files.is_list() ? *files.as_list() : List(1, files)) {
    if (file.is_null()) continue;
    const auto member = [&](std::string_view name) {
      const Value* const found = file.is_object() ? file.as_object()->find(name) : nullptr;
      return found ? *found : Value();
    };
    AttachedFile one{member("fileName").to_text(), member("contentType").to_text(),
                     member("content")};
    if (one.name.empty() || one.content.is_null())
      return Error(ErrorKind::data, "an attachment lacks its fileName or its content",
                   "attachments gives a list of objects with fileName, content and contentType");
    if (!member("encoding").is_null())
      if (Result<void> allowed =
              guessed(scope, Guess::no_effect, "the `encoding` of an attachment is ignored",
                      "give the decoded content");
          !allowed)
        return allowed;
    mail.files.push_back(std::move(one));
  }
  return {};
}

// Less strict than Value::is_readable(): a program's output with colour codes is a text, and so is
// one from a BLOB. RTF and PostScript are not, since a reader would get their source code.
bool is_text(const Value& body) {
  const std::string_view letters = body.letters();
  if (is_pdf(letters) || letters.starts_with("{\\rtf") || letters.starts_with("%!PS")) return false;
  const std::string_view unpadded = letters.substr(0, letters.find_last_not_of('\0') + 1);
  return !body.is_bytes() || (find_invalid_utf8(letters) == kNone && unpadded.find('\0') == kNone);
}

Result<void> take_body(const Message& message, Mail& mail) {
  const Value& body = message.body;
  if (is_text(body)) {
    mail.text = body.to_text();
    std::string buffer;
    const Result<std::string_view> text = decode_text(mail.text, "UTF-8", buffer);
    return text ? Result<void>() : text.error();
  }
  const std::string_view name = message.headers.text("CamelFileName");
  const char* const unnamed = is_pdf(body.letters()) ? "body.pdf" : "body";
  mail.files.push_back({std::string(name.empty() ? unnamed : name), "", body});
  return {};
}

}  // namespace

void Composer::add_options(ConfigSpec& spec) {
  using enum OptionType;
  const auto by_header = [](const char* name, const std::string& headers) {
    return flag(name, "Takes " + headers + " in place of the option, if a step has set it.");
  };
  for (OptionSpec one : {
           option("from", text, "The sender. It can hold ${...}.", "camel@localhost",
                  "Shop <shop@example.com>"),
           option("to", text, "Recipients, separated by commas. Each can have ${...}.", "",
                  "ops@example.com, ${body.name} <${body.email}>"),
           option("cc", text, "Recipients of a copy, written as in `to`. It can hold ${...}."),
           option("bcc", text, "Recipients whom the mail does not name. It can hold ${...}."),
           option("replyTo", text, "The addresses for replies. It can hold ${...}."),
           option("subject", expression, "The subject. Line breaks become blanks.", "",
                  "Order ${body.id}"),
           option("contentType", text, "The type of the body: text/plain or text/html.",
                  "text/plain"),
           option("alternativeBody", expression,
                  "Plain text beside an HTML body. Default: the header CamelMailAlternativeBody.",
                  "", "${variable.text}"),
           option("attachments", expression,
                  "An object with fileName, content and optionally contentType, or a list of them.",
                  "", "${variable.files}"),
           option("messageId", expression,
                  "The part of Message-ID before the @. Default: the id of the call.", "",
                  "${header.orderId}"),
           by_header("useHeaderRecipients", "each of the headers To, Cc and Bcc"),
           by_header("useHeaderFrom", "the header From"),
           by_header("useHeaderReplyTo", "the header Reply-To"),
           by_header("useHeaderSubject", "the header Subject"),
       })
    spec.options.push_back(std::move(one));
}

Result<void> Composer::read_field(Field& field, const Config& config, BuildContext& context) {
  field.takes_header = config.flag(field.header_option);
  const std::string& text = config.text(field.option);
  const bool is_data = config.is_data(field.option);
  const auto compiled = [&](const std::string& part) {
    if (!is_data && part.find("${") != kNone)
      return compile_template(part, config.where(field.option), context);
    return make_expression([part](const Exchange&) { return Value(part); });
  };
  for (const std::string_view entry :
       is_data ? std::vector<std::string_view>{text} : entries_in(text)) {
    const Mailbox written = mailbox_in(entry);
    if (written.address.empty()) continue;
    if (!is_address(written.address) && (is_data || written.address.find("${") == kNone))
      return no_address(ErrorKind::config, field.option, entry);
    field.entries.push_back(
        {written.name.empty() ? nullptr : compiled(written.name), compiled(written.address)});
  }
  return {};
}

Result<Composer> Composer::read(const Config& config, BuildContext& context) {
  Composer out;
  out.fields_ = {{"from", "From", "useHeaderFrom", &Mail::from},
                 {"replyTo", "Reply-To", "useHeaderReplyTo", &Mail::reply_to},
                 {"to", "To", "useHeaderRecipients", &Mail::to},
                 {"cc", "Cc", "useHeaderRecipients", &Mail::cc},
                 {"bcc", "Bcc", "useHeaderRecipients", &Mail::bcc}};
  uint64_t hash = fnv1a(config.is_data("subject") ? "" : config.text("subject"));
  for (Field& field : out.fields_) {
    if (const Result<void> fine = read_field(field, config, context); !fine) return fine.error();
    if (!config.is_data(field.option)) hash = fnv1a(config.text(field.option), hash);
  }
  out.digest_ = hex_number(hash, 8);
  if (!config.has("to") && !config.has("cc") && !config.has("bcc") &&
      !config.flag("useHeaderRecipients"))
    return Error(
        ErrorKind::config, "the mail has no recipient",
        "write the option `to`, or useHeaderRecipients=true for a header that a step sets");
  std::string_view type = config.text("contentType");
  out.text_type_ = ascii_lower(trim(take_field(type, ';')));
  if (!is_among(out.text_type_, {"text/plain", "text/html"}))
    return Error(ErrorKind::config, "contentType must be text/plain or text/html",
                 "send other types with the option attachments");
  out.subject_ = config.expression("subject");
  out.alternative_ = config.expression("alternativeBody");
  if (!out.alternative_)
    out.alternative_ = compile_template("${header.CamelMailAlternativeBody}", {}, context);
  out.attachments_ = config.expression("attachments");
  out.id_ = config.expression("messageId");
  out.takes_subject_ = config.flag("useHeaderSubject");
  return out;
}

std::string Composer::fixed_sender(const Config& config) {
  const std::string address = mailbox_in(config.text("from")).address;
  const bool fixed = !config.is_data("from") && address.find("${") == kNone;
  return fixed && is_address(address) ? address : "";
}

Result<void> Composer::fill(const Field& field, const Value* header, const Exchange& exchange,
                            const EvalScope& scope, Mail& mail) {
  Mailboxes& out = mail.*field.mailboxes;
  if (header && header->is_list()) {
    for (const Value& item : *header->as_list()) out.push_back(mailbox_in(item.to_text()));
  } else if (header) {
    const std::string text = header->to_text();
    for (const std::string_view entry : entries_in(text)) out.push_back(mailbox_in(entry));
  } else {
    for (const Entry& entry : field.entries) {
      const Result<std::string> name = evaluated(entry.name, exchange, scope);
      const Result<std::string> address = name ? evaluated(entry.address, exchange, scope) : name;
      if (!address) return address.error();
      out.push_back(entry.name ? Mailbox{*name, std::string(trim(*address))}
                               : mailbox_in(*address));
    }
  }
  std::erase_if(out, [](const Mailbox& one) { return one.address.empty(); });
  for (const Mailbox& one : out)
    if (!is_address(one.address))
      return no_address(ErrorKind::data, header ? field.header : field.option, one.address);
  return {};
}

Result<Mail> Composer::compose(const Exchange& exchange, const Scope& scope,
                               const Receiver& to) const {
  const auto header = [&](bool taken, std::string_view name) -> const Value* {
    const Headers::Entry* const entry = sent_header(exchange.message.headers, name);
    return taken && entry && is_set_by_route(*entry, exchange, to) ? &entry->second : nullptr;
  };
  const EvalScope eval = scope.eval();
  Mail out;
  for (const Field& field : fields_) {
    const Result<void> filled =
        fill(field, header(field.takes_header, field.header), exchange, eval, out);
    if (!filled) return filled.error();
  }
  if (out.from.size() != 1 || out.to.size() + out.cc.size() + out.bcc.size() == 0)
    return Error(ErrorKind::data, "a mail needs one sender and at least one recipient",
                 "check what `from` and `to` give; a header counts only if a step has set it");
  for (const auto& [text, expression] :
       {std::pair(&out.subject, subject_), {&out.alternative, alternative_}, {&out.id, id_}}) {
    const Result<std::string> value = evaluated(expression, exchange, eval);
    if (!value) return value.error();
    *text = *value;
  }
  if (const Value* const subject = header(takes_subject_, "Subject"))
    out.subject = subject->to_text();
  for (const std::string& text : {out.subject, out.alternative})
    if (const Result<std::string> fine = decode_text(text, "UTF-8"); !fine)
      return Error(ErrorKind::data, "the subject or the alternative: " + fine.error().what,
                   fine.error().hint);
  if (out.id.empty()) out.id = call_id(exchange, scope, to);
  if (out.id.empty()) out.id = scope.rng.uuid();
  if (out.id.size() > kIdBytesMax) out.id = hex_number(fnv1a(out.id));
  out.id_scope = digest_;
  out.date = scope.clock.wall();
  out.text_type = text_type_;
  if (const Result<void> taken = take_body(exchange.message, out); !taken) return taken.error();
  if (!attachments_) return out;
  const Result<Value> files = attachments_->evaluate(exchange, eval);
  const Result<void> attached = files ? attach_files(*files, eval, out) : files.error();
  if (!attached) return attached.error();
  return out;
}

}  // namespace drom::smtp
