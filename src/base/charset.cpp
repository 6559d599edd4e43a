#include "base/charset.hpp"

#include <iconv.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "base/pdf.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

constexpr size_t kNameMax = 40;
constexpr size_t kDeclarationBytesMax = 200;
constexpr std::string_view kDeclarationStart = "<?xml";

// Keeps remote input from passing iconv options such as "//TRANSLIT".
bool is_name(std::string_view charset) {
  return !charset.empty() && charset.size() <= kNameMax &&
         std::ranges::all_of(charset, [](char c) { return is_letter_or_digit(c, "-_.:+"); });
}

// Maps charsets to the supersets that senders mean by them. iconv's Shift_JIS has no backslash.
std::string iconv_name(const std::string& charset) {
  const std::string name = ascii_lower(charset);
  if (name == "shift_jis" || name == "shift-jis" || name == "sjis") return "cp932";
  if (name == "gb2312") return "gbk";
  if (name == "ks_c_5601-1987") return "cp949";
  return charset;
}

class Converter {
 public:
  Converter(const std::string& to, const std::string& from)
      : handle_(iconv_open(iconv_name(to).c_str(), iconv_name(from).c_str())) {}
  ~Converter() {
    if (known()) iconv_close(handle_);
  }
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;

  // iconv_open returns -1 as a pointer on error.
  bool known() const { return reinterpret_cast<intptr_t>(handle_) != -1; }

  // False at the first byte of `in` that cannot be converted; `in` then begins with it.
  bool convert(std::string_view& in, std::string& out, bool flushes = true) {
    std::string piece(std::max<size_t>(in.size() * 2, 64), '\0');
    auto* from = const_cast<char*>(in.data());  // NOLINT: iconv does not write there
    size_t left = in.size();
    // The last round has no input and flushes the converter.
    for (bool last = false;;) {
      char* to = piece.data();
      size_t room = piece.size();
      const size_t done =
          iconv(handle_, last ? nullptr : &from, last ? nullptr : &left, &to, &room);
      out.append(piece.data(), piece.size() - room);
      if (done == static_cast<size_t>(-1)) {
        if (errno == E2BIG) continue;
        in.remove_prefix(in.size() - left);
        return false;
      }
      if (last || !flushes) return true;
      last = true;
    }
  }

 private:
  iconv_t handle_;
};

Error unknown(std::string_view charset) {
  return Error(ErrorKind::data, "the character set '" + valid_utf8(charset) + "' is not known",
               kCharsetHint);
}

Error not_in(std::string_view charset) {
  return Error(ErrorKind::data, "the text is not " + std::string(charset), kCharsetHint);
}

std::string_view marked_charset(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with(kByteOrderMark)) return "UTF-8";
  if (bytes.size() > 4 &&
      (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)))
    return "UTF-32";
  return bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF") ? "UTF-16" : "";
}

std::string_view written_encoding(std::string_view bytes) {
  if (!bytes.starts_with(kDeclarationStart)) return {};
  std::string_view head = bytes.substr(0, kDeclarationBytesMax);
  head = head.substr(0, head.find("?>"));
  if (head.find_first_of(" \t\r\n") != kDeclarationStart.size()) return {};
  const size_t quote = head.find_first_of("\"'", head.find("encoding"));
  if (quote == kNone) return {};
  const std::string_view rest = head.substr(quote + 1);
  return rest.substr(0, rest.find(head[quote]));
}

// Opens `converter` for the text that begins with `head`, unless that is UTF-8. Returns its charset.
Result<std::string_view> open_for(std::string_view head, std::string_view named,
                                  std::optional<Converter>& converter) {
  const std::string_view charset = text_charset(head, named);
  // ASCII in UTF-16 is valid UTF-8, and valid in the other byte order, so it would pass as nonsense.
  const auto zeros = [head](size_t at) { return head.size() > 3 && !head[at] && !head[at + 2]; };
  const bool is_assumed = named.empty() && is_utf8_charset(charset);
  std::string name = ascii_lower(charset);
  // Without a mark these are big-endian (RFC 2781); iconv would take the machine's order.
  const bool unordered = (name == "utf-16" || name == "utf-32") && marked_charset(head).empty();
  if ((zeros(0) && is_assumed) || (zeros(1) && (is_assumed || unordered)))
    return Error(ErrorKind::data, "the text looks like UTF-16 without a byte order mark",
                 "name UTF-16LE or UTF-16BE in the option `charset` of the source or of "
                 "convertBodyTo, or in the Content-Type");
  if (is_utf8_charset(charset)) return std::string_view("UTF-8");
  if (is_name(charset)) converter.emplace("UTF-8", unordered ? name + "be" : name);
  if (!converter || !converter->known()) return unknown(charset);
  return charset;
}

}  // namespace

std::string_view meant_by_label(std::string_view label) {
  return is_among(ascii_lower(label), {"iso-8859-1", "latin1"}) ? "windows-1252" : label;
}

std::string_view declared_charset(std::string_view bytes) {
  const std::string_view name = written_encoding(bytes);
  // A declaration that is readable as ASCII is not in UTF-16, although .NET often says so.
  return ascii_lower(name).starts_with("utf") && !is_utf8_charset(name) ? "" : name;
}

void declare_charset(std::string& text, std::string_view charset) {
  const std::string_view old = written_encoding(text);
  if (!old.empty() && ascii_lower(old) != ascii_lower(charset))
    text.replace(static_cast<size_t>(old.data() - text.data()), old.size(), charset);
}

std::string_view text_charset(std::string_view bytes, std::string_view named) {
  using namespace std::string_view_literals;
  if (const std::string_view marked = marked_charset(bytes); !marked.empty()) return marked;
  if (!named.empty()) return named;
  if (bytes.starts_with("<\0?\0"sv)) return "UTF-16LE";  // XML 1.0, appendix F
  if (bytes.starts_with("\0<\0?"sv)) return "UTF-16BE";
  if (!bytes.starts_with(kDeclarationStart)) return "UTF-8";
  const std::string_view declared = declared_charset(bytes);
  return declared.empty() ? "UTF-8" : meant_by_label(declared);
}

bool is_binary_data(std::string_view bytes, std::string_view charset) {
  constexpr size_t kHeadBytes = 1024;
  if (is_pdf(without_byte_order_mark(bytes))) return true;
  // Programs in C end a text with NUL.
  const std::string_view head =
      bytes.substr(0, std::min(bytes.find_last_not_of('\0') + 1, kHeadBytes));
  if (!head.contains('\0')) return false;
  const std::string name = ascii_lower(charset);
  const size_t unit = name.starts_with("utf-32")                                  ? 4
                      : name.starts_with("utf-16") || name.starts_with("unicode") ? 2
                                                                                  : 1;
  for (size_t at = 0; at + unit <= head.size(); at += unit)
    if (head.substr(at, unit).find_first_not_of('\0') == kNone) return true;
  return false;
}

bool is_utf8_charset(std::string_view charset) {
  return charset == "UTF-8" ||
         is_among(ascii_lower(charset), {"utf-8", "utf8", "us-ascii", "ascii"});
}

bool is_known_charset(std::string_view charset) {
  return is_name(charset) && Converter("UTF-8", std::string(charset)).known();
}

Result<std::string_view> decode_text(std::string_view bytes, std::string_view named,
                                     std::string& buffer) {
  std::optional<Converter> converter;
  const Result<std::string_view> charset = open_for(bytes, named, converter);
  if (!charset) return error_in_line(bytes, 0, charset.error().what, charset.error().hint);
  std::string_view text = bytes;
  size_t bad = kNone;
  if (converter) {
    buffer.clear();
    if (std::string_view rest = bytes; !converter->convert(rest, buffer)) bad = buffer.size();
    if (buffer.starts_with(kByteOrderMark)) buffer.erase(0, kByteOrderMark.size());
    if (bad == kNone && buffer != bytes) declare_charset(buffer, "UTF-8");
    text = buffer;
  } else {
    text = without_byte_order_mark(bytes);
    bad = find_invalid_utf8(text);
  }
  if (bad == kNone) return text;
  return error_in_line(text, bad, not_in(*charset).what, kCharsetHint);
}

Result<std::string> decode_text(std::string_view bytes, std::string_view named) {
  std::string buffer;
  const Result<std::string_view> text = decode_text(bytes, named, buffer);
  if (!text) return text.error();
  return buffer.empty() ? std::string(*text) : std::move(buffer);
}

Result<std::string> encode_text(std::string_view text, std::string_view charset) {
  std::string declared(text);
  declare_charset(declared, charset);
  if (is_among(ascii_lower(charset), {"utf-8", "utf8"})) return declared;
  if (!is_name(charset)) return unknown(charset);
  Converter converter(std::string(charset), "UTF-8");
  if (!converter.known()) return unknown(charset);
  std::string out;
  std::string_view rest = declared;
  if (converter.convert(rest, out)) return out;
  return Error(ErrorKind::data,
               "the character set " + std::string(charset) + " has no '" +
                   valid_utf8(rest.substr(0, character_offset(rest, 1))) + "'",
               "choose UTF-8, or replace the character first");
}

class TextDecoder::State {
 public:
  explicit State(std::string charset) : charset_(std::move(charset)) {}

  Result<void> add(std::string_view chunk, std::string& out) {
    const bool last = chunk.empty();
    bytes_ += chunk;
    if (!chosen_) {
      if (!last && !has_head()) return {};
      const Result<std::string_view> opened = open_for(bytes_, charset_, converter_);
      if (!opened) return opened.error();
      charset_ = std::string(*opened);
      chosen_ = true;
    }
    const size_t begin = out.size();
    std::string_view rest = bytes_;
    if (!converter_) {
      out += rest.substr(0, find_invalid_utf8(rest));
      rest.remove_prefix(out.size() - begin);
    } else if (converter_->convert(rest, out, last)) {
      rest = {};
    }
    if (out.size() > begin && !std::exchange(begun_, true) &&
        std::string_view(out).substr(begin).starts_with(kByteOrderMark))
      out.erase(begin, kByteOrderMark.size());
    bytes_.erase(0, bytes_.size() - rest.size());
    if (bytes_.size() < (last ? 1 : kCharacterBytesMax)) return {};
    return not_in(charset_);
  }

 private:
  static constexpr size_t kCharacterBytesMax = 4;

  // True if the mark or the declaration is complete, or there is none.
  bool has_head() const {
    if (bytes_.size() < kDeclarationStart.size()) return false;
    return !charset_.empty() || !bytes_.starts_with(kDeclarationStart) ||
           bytes_.size() >= kDeclarationBytesMax || bytes_.find("?>") != std::string::npos;
  }

  std::string charset_;
  std::optional<Converter> converter_;  // none for UTF-8
  std::string bytes_;                   // the beginning of a character
  bool chosen_ = false;
  bool begun_ = false;
};

TextDecoder::TextDecoder(std::string named) : state_(std::make_unique<State>(std::move(named))) {}
TextDecoder::~TextDecoder() = default;

Result<void> TextDecoder::add(std::string_view chunk, std::string& out) {
  return state_->add(chunk, out);
}

Error error_in_line(std::string_view text, size_t offset, const std::string& what,
                    std::string hint) {
  size_t line = 1;
  for (size_t i = 0; i < offset && i < text.size(); ++i)
    if (text[i] == '\n' || (text[i] == '\r' && !text.substr(i).starts_with("\r\n"))) ++line;
  return Error(ErrorKind::data, "line " + std::to_string(line) + ": " + what, std::move(hint));
}

}  // namespace drom
