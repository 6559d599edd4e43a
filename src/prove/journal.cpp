#include "prove/journal.hpp"

#include <fcntl.h>
#include <sysexits.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "base/utf8.hpp"
#include "drom/base/json.hpp"

namespace drom::prove {
namespace {

constexpr std::array kPlaceTexts = {&Place::route,        &Place::name,      &Place::label,
                                    &Place::endpoint,     &Place::file,      &Place::branch,
                                    &Place::store_option, &Place::id_option, &Place::message_id};
constexpr std::array kPlaceFlags = {
    &Place::is_route,      &Place::is_send,      &Place::opens_unit, &Place::is_inbox,
    &Place::uncompensated, &Place::is_countable, &Place::forgets,    &Place::has_caller,
    &Place::takes_keys,    &Place::has_keys,     &Place::is_called,  &Place::sender_sets_id};
constexpr std::array kEventTexts = {&Event::what, &Event::target, &Event::body, &Event::key,
                                    &Event::call};
constexpr std::array kEventFlags = {&Event::flag, &Event::of_duplicate, &Event::lasts};

std::vector<std::string> texts_in(const Value& list) {
  std::vector<std::string> out;
  for (const Value& item : *list.as_list()) out.push_back(item.to_text());
  return out;
}

// Appends the texts and the flags of `of`.
Value record_of(List others, const auto& of, const auto& texts, const auto& flags) {
  for (const auto text : texts) others.emplace_back(valid_utf8(of.*text));
  for (const auto flag : flags) others.emplace_back(of.*flag);
  return others;
}

void read_record(const List& all, auto& out, const auto& texts, const auto& flags) {
  size_t at = all.size() - texts.size() - flags.size();
  for (const auto text : texts) out.*text = all[at++].to_text();
  for (const auto flag : flags) out.*flag = *all[at++].as_bool();
}

}  // namespace

Value Place::to_value() const {
  return record_of(
      {line, parent, static_cast<int>(role), texts_value(calls), texts_value(risky_options)}, *this,
      kPlaceTexts, kPlaceFlags);
}

Place Place::of(const Value& value) {
  const List& all = *value.as_list();
  Place out;
  out.line = *all[0].as_int();
  out.parent = *all[1].as_int();
  out.role = static_cast<StepRole>(*all[2].as_int());
  out.calls = texts_in(all[3]);
  out.risky_options = texts_in(all[4]);
  read_record(all, out, kPlaceTexts, kPlaceFlags);
  return out;
}

std::vector<Event> read_journal(const std::string& path) {
  std::vector<Event> out;
  std::ifstream in(path);
  for (std::string line; std::getline(in, line);) {
    const Result<Value> parsed = parse_json(line, 2 * kJsonDepthMax);
    if (!parsed) break;  // a process that was ended while it wrote
    const List& all = *parsed->as_list();
    out.push_back({.kind = static_cast<Event::Kind>(*all[0].as_int()),
                   .place = *all[1].as_int(),
                   .number = *all[2].as_int(),
                   .ids = texts_in(all[3]),
                   .data = all[4],
                   .at = milliseconds(*all[5].as_int()),
                   .detail = all[6]});
    read_record(all, out.back(), kEventTexts, kEventFlags);
  }
  return out;
}

Journal::Journal(const std::string& path)
    : file_(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)) {}

Journal::~Journal() { ::close(file_); }

void Journal::append(const Event& event) const {
  List others{static_cast<int>(event.kind),
              event.place,
              event.number,
              texts_value(event.ids),
              event.data,
              static_cast<int64_t>(event.at.count()),
              event.detail};
  const std::string line =
      to_json(record_of(std::move(others), event, kEventTexts, kEventFlags)) + "\n";
  if (::write(file_, line.data(), line.size()) != std::ssize(line)) ::_exit(EX_IOERR);
}

Value texts_value(const std::vector<std::string>& texts) {
  List out;
  for (const std::string& text : texts) out.emplace_back(valid_utf8(text));
  return out;
}

}  // namespace drom::prove
