#include "app/cli/manual.hpp"

#include <algorithm>
#include <filesystem>

#include "app/cli/manual_search.hpp"
#include "base/text.hpp"
#include "config/error_codes.hpp"
#include "dsl/reference.hpp"

namespace drom::cli {
namespace {

constexpr size_t kNowhere = std::string_view::npos;

std::vector<std::string_view> pieces(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> out;
  for (size_t end = 0; (end = text.find(separator)) != kNowhere;) {
    out.push_back(text.substr(0, end));
    text.remove_prefix(end + separator.size());
  }
  out.push_back(text);
  return out;
}

// "Dead-letter queue." gives " dead letter queue".
std::string search_form(std::string_view text) {
  std::string out;
  bool in_word = false;
  for (const char c : text) {
    const char small = small_letter(c);
    const bool letter = (small >= 'a' && small <= 'z') || (c >= '0' && c <= '9') ||
                        static_cast<unsigned char>(c) > 127;
    if (letter && !in_word) out += ' ';
    if (letter) out += small;
    in_word = letter;
  }
  return out;
}

// "[text](../guide/a.md)" gives "text (docs/guide/a.md)".
std::string with_plain_links(std::string_view text, const ManualPage& page) {
  std::string out;
  for (size_t middle = 0; (middle = text.find("](")) != kNowhere;) {
    const size_t begin = text.rfind('[', middle);
    const size_t end = text.find(')', middle);
    if (begin == kNowhere || end == kNowhere) break;
    std::string target(text.substr(middle + 2, end - middle - 2));
    if (target.starts_with('#'))
      target.insert(0, page.path);
    else if (target.find("://") == kNowhere)
      target = (std::filesystem::path(page.path).parent_path() / target).lexically_normal();
    out.append(text.substr(0, begin)).append(text.substr(begin + 1, middle - begin - 1));
    out.append(" (").append(target).append(")");
    text.remove_prefix(end + 1);
  }
  return out.append(text);
}

// The code of a recipe stays as it is, so that it can be pasted.
Topic recipe_topic(const ManualPage& page) {
  const std::vector<std::string_view> parts = pieces(page.text, "```");
  const std::string title(pieces(page.text, "\n").front().substr(2));
  Topic out{"recipe",
            {std::filesystem::path(page.path).stem(), title, std::string(page.path)},
            title,
            std::string(page.text),
            {}};
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i % 2 == 1) {
      out.text.append(parts[i].substr(parts[i].find('\n') + 1)).append("\n");
      continue;
    }
    for (const std::string_view paragraph : pieces(parts[i], "\n\n")) {
      const std::string plain = with_plain_links(paragraph, page);
      const bool is_prose = plain.find_first_not_of('\n') == plain.find_first_not_of("\n |-");
      const std::string text = is_prose ? wrapped_text(plain, 0) : plain + "\n";
      if (!text.empty()) out.text.append(text).append("\n");
    }
  }
  out.text.pop_back();
  return out;
}

// Its first name is one that no other topic has, such as guide/outbox or connectors/sql.
Topic guide_topic(const ManualPage& page) {
  Topic out = recipe_topic(page);
  std::filesystem::path path(page.path);
  path = path.filename() == "README.md" ? path.parent_path() : path.replace_extension();
  out.kind = "guide";
  out.names = {(path.parent_path().filename() / path.filename()).string(), path.filename(),
               out.title, std::string(page.path)};
  return out;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the clauses are nested
void add_options(const ConfigSpec& spec, const std::string& owner, std::vector<Topic>& out) {
  for (const OptionSpec& option : spec.options)
    out.push_back({"option",
                   {option.name},
                   owner,
                   {},
                   "Of " + owner + ":\n" + reference_option_text(spec, option)});
  for (const ConfigSpec& clause : spec.clauses)
    add_options(clause, clause.name + " in " + owner, out);
}

// At most three lines, without the targets of links.
std::string shown_excerpt(std::string_view markdown) {
  constexpr size_t kBytesMax = 270;
  std::string out;
  for (const std::string_view piece : pieces(trim(markdown, "|- "), "]("))
    out += out.empty() ? piece : piece.substr(piece.find(')') + 1);
  std::erase_if(out, [](char c) { return c == '[' || c == '*'; });
  if (out.size() > kBytesMax) out = out.substr(0, out.rfind(' ', kBytesMax)) + " ...";
  return wrapped_text(out, 4);
}

// A row such as "| `drom.threads` | 1 | what it does |".
Topic setting_topic(std::string_view row, const ManualPage& page) {
  const std::vector<std::string_view> cells = pieces(trim(row, "| "), " | ");
  const std::string name(trim(cells.front(), "`"));
  std::string meaning(cells.back());
  if (cells.size() > 2 && !trim(cells[1]).empty()) meaning.append(" Default: ").append(cells[1]);
  return {"option", {name}, {}, {}, name + "\n" + wrapped_text(with_plain_links(meaning, page), 4)};
}

// A row such as "| `trim(value)`, `uppercase(value)` | what they do |".
Topic function_topic(std::string_view row, const ManualPage& page) {
  const size_t divide = row.find(" | ");
  const std::string_view forms = row.substr(2, divide - 2);
  Topic out{"function", {}, std::string(forms), {}, {}};
  out.markdown.append(forms).append("\n").append(row.substr(divide + 3));
  const std::vector<std::string_view> spans = pieces(forms, "`");
  for (size_t i = 1; i < spans.size(); i += 2)
    out.names.emplace_back(spans[i].substr(0, spans[i].find_first_of("(.:[ ")));
  std::erase(out.title, '`');
  out.text =
      wrapped_text(out.title, 0) +
      wrapped_text(with_plain_links(row.substr(divide + 3, row.size() - divide - 5), page), 4);
  return out;
}

}  // namespace

bool Topic::is_called(std::string_view name) const {
  const auto folded = [](std::string_view text) {
    std::string out = search_form(text.substr(0, text.find(".md")));  // a link can have an anchor
    std::erase(out, ' ');
    return out;
  };
  return !folded(name).empty() && std::ranges::count(names, folded(name), folded) > 0;
}

std::vector<Topic> manual_topics(const Registry& registry) {
  std::vector<Topic> out;
  for (const ReferenceEntry& entry : reference_entries(registry)) {
    const ConfigSpec& spec = entry.spec;
    Topic topic{entry.kind_name(), entry.aliases, spec.title, reference_markdown(entry),
                reference_text(entry)};
    topic.names.insert(topic.names.begin(), spec.name);
    topic.names.push_back("docs/reference/" + entry.path());
    if (spec.name.starts_with("drom.")) topic.names.push_back(spec.name.substr(5));
    out.push_back(std::move(topic));
    add_options(spec, "the " + std::string(entry.kind_name()) + " " + spec.name, out);
  }
  for (const ManualPage& page : recipe_pages()) out.push_back(recipe_topic(page));
  for (const ManualPage& page : guide_pages()) out.push_back(guide_topic(page));
  for (const ManualPage& page : table_pages()) {
    std::string_view header;
    for (const std::string_view row : pieces(page.text, "\n")) {
      if (!header.starts_with('|') || !row.starts_with('|')) header = row;
      if (!row.starts_with("| `")) continue;
      if (header.starts_with("| Function |")) out.push_back(function_topic(row, page));
      if (header.starts_with("| Setting |")) out.push_back(setting_topic(row, page));
    }
  }
  for (const ErrorCode& error : error_codes()) {
    const std::string code(error.code), title(error.title);
    const std::string text = std::string(code).append(": ").append(title).append("\n");
    out.push_back({"error",
                   {code, title},
                   title,
                   text + std::string(error.meaning),
                   text + wrapped_text(error.meaning, 4)});
  }
  return out;
}

std::vector<Found> search_topics(const std::vector<Topic>& topics, std::string_view question) {
  constexpr size_t kHitsMax = 8;
  constexpr double kOfReference = 0.75, kOfRow = 0.5;
  std::vector<SearchedPage> pages;
  for (const Topic& topic : topics) {
    const bool is_row = is_among(topic.kind, {"function", "error"}) || topic.is_called("upgrading");
    const bool is_written = is_among(topic.kind, {"recipe", "guide"});
    pages.push_back({topic.markdown, is_row ? kOfRow : is_written ? 1 : kOfReference});
  }
  std::vector<Found> out;
  for (const SearchHit& hit : search_pages(pages, question, word_pages().front().text, kHitsMax))
    out.push_back({&topics[hit.page], std::string(hit.heading), shown_excerpt(hit.excerpt)});
  return out;
}

}  // namespace drom::cli
