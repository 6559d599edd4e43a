#include "base/charset.hpp"

#include <iconv.h>

#include <algorithm>
#include <cerrno>

#include "base/stated_charset.hpp"
#include "base/text.hpp"
#include "base/text_decoder.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

constexpr size_t kNameMax = 40;
constexpr size_t kDeclarationBytesMax = 200;
constexpr std::string_view kDeclarationStart = "<?xml";

// Keeps remote input from passing iconv options such as "//TRANSLIT".
bool is_name(std::string_view charset) {
  return !charset.empty() && charset.size() <= kNameMax && std::ranges::all_of(charset, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' ||
           c == '_' || c == '.' || c == ':' || c == '+';
  });
}

// Maps charsets to the supersets that senders mean by them. iconv's Shift_JIS has no backslash.
std::string iconv_name(const std::string& charset) {
  const std::string name = ascii_lower(charset);
  if (name == "shift_jis" || name == "shift-jis" || name == "sjis") return "cp932";
  if (name == "gb2312") return "gbk";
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
  return Error(ErrorKind::data, "the character set '" + std::string(charset) + "' is not known",
               "known are UTF-8, UTF-16, ISO-8859-1, windows-1252 and the others of iconv");
}

// Without a byte order mark UTF-16 and UTF-32 are big-endian (RFC 2781); iconv takes the machine's.
std::string with_byte_order(std::string_view bytes, std::string_view charset) {
  std::string name = ascii_lower(charset);
  const bool marked = bytes.starts_with("\xFE\xFF") || bytes.starts_with("\xFF\xFE") ||
                      bytes.starts_with(std::string_view("\0\0\xFE\xFF", 4));
  if (!marked && (name == "utf-16" || name == "utf-32")) name += "be";
  return name;
}

size_t find_non_ascii(std::string_view bytes, size_t from = 0) {
  while (from < bytes.size() && (bytes[from] & 0x80) == 0) ++from;
  return from;
}

// In windows-1252 an accented letter before a closing sign or a caron is valid UTF-8 too: Fuß“.
bool begins_with_utf8_letter(std::string_view bytes) {
  if (bytes.empty() || static_cast<unsigned char>(bytes[0]) < 0xC2) return false;
  const auto lead = static_cast<unsigned char>(bytes[0]);
  const std::string_view character = bytes.substr(0, lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2);
  if (find_invalid_utf8(character) != std::string_view::npos) return false;
  constexpr std::string_view kBehindLetters =
      "\x85\x8A\x8B\x8E\x91\x92\x93\x94\x96\x97\x99\x9A\x9B\x9E\xA0\xAB\xAD\xAE\xB0\xB2\xB3\xB4\xB7\xBB";
  return lead <= 0xC5 || character.find_first_not_of(kBehindLetters, 1) != std::string_view::npos;
}

// Windows labels windows-1252 as ISO-8859-1, which has control characters where the two differ.
bool is_western(std::string_view charset) {
  const std::string name = ascii_lower(charset);
  return name == "iso-8859-1" || name == "latin1" || name == "windows-1252" || name == "cp1252";
}

// Programs that convert a Western document to UTF-8 often leave its declaration as it was.
std::string_view western_or_utf8(std::string_view bytes) {
  return begins_with_utf8_letter(bytes.substr(find_non_ascii(bytes))) ? "UTF-8" : "windows-1252";
}

}  // namespace

std::string_view marked_charset(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with(kByteOrderMark)) return "UTF-8";
  if (bytes.size() > 4 &&
      (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)))
    return "UTF-32";
  return bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF") ? "UTF-16" : "";
}

std::string_view declared_charset(std::string_view bytes) {
  if (!bytes.starts_with(kDeclarationStart)) return {};
  std::string_view head = bytes.substr(0, kDeclarationBytesMax);
  head = head.substr(0, head.find("?>"));
  if (head.find_first_of(" \t\r\n") != kDeclarationStart.size()) return {};
  const size_t quote = head.find_first_of("\"'", head.find("encoding"));
  if (quote == std::string_view::npos) return {};
  const std::string_view rest = head.substr(quote + 1);
  const std::string_view name = rest.substr(0, rest.find(head[quote]));
  // A declaration that is readable as ASCII is not in UTF-16, although .NET often says so.
  return ascii_lower(name).starts_with("utf") && !is_utf8_charset(name) ? "" : name;
}

std::string_view stated_charset(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (const std::string_view marked = marked_charset(bytes); !marked.empty()) return marked;
  if (bytes.starts_with("<\0?\0"sv)) return "UTF-16LE";
  if (bytes.starts_with("\0<\0?"sv)) return "UTF-16BE";
  const std::string_view declared = declared_charset(bytes);
  return is_western(declared) ? western_or_utf8(bytes) : declared;
}

bool has_utf8_letters(std::string_view bytes) {
  for (size_t at = 0; (at = find_non_ascii(bytes, at)) < bytes.size(); ++at)
    if (begins_with_utf8_letter(bytes.substr(at))) return true;
  return false;
}

bool is_utf8_charset(std::string_view charset) {
  const std::string name = ascii_lower(charset);
  return name == "utf-8" || name == "utf8" || name == "us-ascii" || name == "ascii";
}

bool is_known_charset(std::string_view charset) {
  return is_name(charset) && Converter("UTF-8", std::string(charset)).known();
}

Result<std::string> decode_text(std::string_view bytes, std::string_view charset) {
  if (is_utf8_charset(charset)) {
    const size_t bad = find_invalid_utf8(bytes);
    if (bad == std::string_view::npos) return std::string(without_byte_order_mark(bytes));
    return Error(ErrorKind::data, "byte " + std::to_string(bad) + " of the text is no UTF-8");
  }
  if (!is_name(charset)) return unknown(charset);
  Converter converter("UTF-8", with_byte_order(bytes, charset));
  if (!converter.known()) return unknown(charset);
  std::string out;
  std::string_view rest = bytes;
  if (!converter.convert(rest, out))
    return Error(ErrorKind::data, "byte " + std::to_string(bytes.size() - rest.size()) +
                                      " of the text is no " + std::string(charset));
  return std::string(without_byte_order_mark(out));
}

Result<std::string> encode_text(std::string_view text, std::string_view charset) {
  if (is_utf8_charset(charset)) return std::string(text);
  if (!is_name(charset)) return unknown(charset);
  Converter converter(std::string(charset), "UTF-8");
  if (!converter.known()) return unknown(charset);
  std::string out;
  std::string_view rest = text;
  if (converter.convert(rest, out)) return out;
  size_t length = 1;
  while (length < rest.size() && is_utf8_tail(rest[length])) ++length;
  return Error(ErrorKind::data,
               "the character set " + std::string(charset) + " has no '" +
                   std::string(rest.substr(0, length)) + "'",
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
      if (Result<void> chosen = choose(); !chosen) return chosen;
    }
    if (western_) {
      const size_t ascii = find_non_ascii(bytes_);
      out.append(bytes_, 0, ascii);
      bytes_.erase(0, ascii);
      begun_ = true;
      if (!last && bytes_.size() < kCharacterBytesMax) return {};
      western_ = false;
      charset_ = western_or_utf8(bytes_);
      if (Result<void> opened = open(); !opened) return opened;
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
    return Error(ErrorKind::data, "the text is not " + charset_, kHint);
  }

 private:
  static constexpr size_t kCharacterBytesMax = 4;
  static constexpr const char* kHint =
      "name its charset in the option `charset` of the source, or in the Content-Type";

  // True if the mark or the declaration is complete, or there is none.
  bool has_head() const {
    if (bytes_.size() < kDeclarationStart.size()) return false;
    return !charset_.empty() || !bytes_.starts_with(kDeclarationStart) ||
           bytes_.size() >= kDeclarationBytesMax || bytes_.find("?>") != std::string::npos;
  }

  Result<void> choose() {
    chosen_ = true;
    if (charset_.empty() && is_western(declared_charset(bytes_))) {
      western_ = true;
      return {};
    }
    if (charset_.empty() || !marked_charset(bytes_).empty()) charset_ = stated_charset(bytes_);
    const auto zeros = [&](size_t at) {
      return bytes_.size() > 3 && !bytes_[at] && !bytes_[at + 2];
    };
    if (charset_.empty() && (zeros(0) || zeros(1)))
      return Error(ErrorKind::data, "the text looks like UTF-16 without a byte order mark", kHint);
    if (charset_.empty()) charset_ = "UTF-8";
    if (ascii_lower(charset_) == "utf-16" && zeros(1)) charset_ += "LE";
    return open();
  }

  Result<void> open() {
    if (is_utf8_charset(charset_)) return {};
    if (!is_known_charset(charset_)) return unknown(charset_);
    converter_.emplace("UTF-8", with_byte_order(bytes_, charset_));
    return {};
  }

  std::string charset_;
  std::optional<Converter> converter_;  // none for UTF-8
  std::string bytes_;                   // the beginning of a character
  bool chosen_ = false;
  bool begun_ = false;
  bool western_ = false;  // declared so, and all bytes so far were ASCII
};

TextDecoder::TextDecoder(std::string charset)
    : state_(std::make_unique<State>(std::move(charset))) {}
TextDecoder::~TextDecoder() = default;

Result<void> TextDecoder::add(std::string_view chunk, std::string& out) {
  return state_->add(chunk, out);
}

}  // namespace drom
