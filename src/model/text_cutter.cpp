#include "model/text_cutter.hpp"

#include <algorithm>

namespace drom {
namespace {

// A longer rest is scanned again only when it has doubled, which keeps the time linear.
constexpr size_t kRescanBytesMax = 4096;

}  // namespace

TextWindow TextWindow::from(size_t offset) const {
  const std::string_view head = text.substr(0, offset);
  auto ends = static_cast<size_t>(std::count(head.begin(), head.end(), '\n'));
  for (size_t at = 0; (at = head.find('\r', at)) != std::string_view::npos; ++at)
    if (at + 1 == text.size() || text[at + 1] != '\n') ++ends;
  return {text.substr(head.size()), last, line + ends};
}

Error TextWindow::error(size_t offset, const std::string& what, std::string hint) const {
  return Error(ErrorKind::data, "line " + std::to_string(from(offset).line) + ": " + what,
               std::move(hint));
}

Result<void> TextFeed::add(std::string_view chunk, List& out) {
  const Result<void> decoded = decoder_.add(chunk, text_);
  TextWindow window{text_, chunk.empty() && decoded.ok(), line_};
  if (decoded && !window.last) {
    if (left_ > kRescanBytesMax && text_.size() < std::min(2 * left_, kPartBytesMax)) return {};
    if (text_.ends_with('\r')) window.text.remove_suffix(1);
  }
  const Result<size_t> used = cutter_->cut(window, out);
  if (!used) return used.error();
  if (!decoded) return window.error(text_.size(), decoded.error().what, decoded.error().hint);
  left_ = text_.size() - *used;
  if (left_ > kPartBytesMax)
    return window.error(*used, "a part is larger than 64 MB", "check the separator and the quotes");
  line_ = window.from(*used).line;
  text_.erase(0, *used);
  return {};
}

}  // namespace drom
