#include "spi/grouped_messages.hpp"

#include <algorithm>

#include "model/record_headers.hpp"
#include "spi/envelope.hpp"

namespace drom {
namespace {

// A list is not compared item by item for each of its parts.
bool is_unchanged(const Value* now, const Value* before) {
  if (!now || !before) return now == before;
  return (now->is_list() && now->as_list() == before->as_list()) || *now == *before;
}

bool lists_these_keys(const Headers& headers, const Value& keys) {
  return std::ranges::any_of(headers, [&](const Headers::Entry& entry) {
    return entry.second.is_list() && is_key_header(entry.first) &&
           is_unchanged(&entry.second, &keys);
  });
}

}  // namespace

void GroupedMessages::enter(Exchange& part, size_t index) const {
  Headers& out = part.message.headers;
  const Value* const key = keys.is_list() ? &(*keys.as_list())[index] : nullptr;
  if (key) part.key = key->raw();
  if (headers.empty()) {
    if (key && lists_these_keys(out, keys)) out.set(kPartKeyHeader, *key);
    return;
  }
  const Headers shared = std::exchange(out, headers[index]);
  if (form != Form::wrapped) {
    const auto kept = [&](const Headers::Entry& entry) {
      return is_unchanged(shared.find(entry.first), replaced.find(entry.first));
    };
    out.erase_if(std::not_fn(kept));
    for (const Headers::Entry& entry : shared)
      if (!kept(entry)) out.append(entry.first, entry.second, entry.origin);
  }
  if (form == Form::bodies) return;
  if (index < places.size()) return_to(part, places[index]);
  note_received_headers(part);
}

void GroupedMessages::leave(Exchange& whole, const Headers& of_list, bool in_order) const {
  if (is_list_of(whole.message.body)) return;
  Headers& out = whole.message.headers;
  if (form == Form::records) {
    out = of_list;
  } else {
    out.erase_if([](const Headers::Entry& entry) { return is_key_header(entry.first); });
    for (const Headers::Entry& entry : of_list)
      if (is_key_header(entry.first)) out.append(entry.first, entry.second, entry.origin);
  }
  const List* const items = whole.message.body.as_list();
  if (!in_order || !items || items->size() != list.as_list()->size()) return;
  const auto collected = std::make_shared<GroupedMessages>(*this);
  collected->list = whole.message.body;
  attach_lasting(whole, typeid(GroupedMessages), collected);
}

bool GroupedMessages::keys_differ() const {
  const List* const all = keys.as_list();
  return all && std::ranges::adjacent_find(*all, std::not_equal_to()) != all->end();
}

Exchange GroupedMessages::item(const Headers& of_list, size_t index) const {
  Exchange out(Message{(*list.as_list())[index], of_list});
  enter(out, index);
  return out;
}

void add_member(GroupedMessages& group, const Exchange& member) {
  if (group.keys.is_null()) group.keys = List();
  group.keys.list().emplace_back(member.key);
  if (group.form != GroupedMessages::Form::bodies) {
    group.headers.push_back(member.message.headers);
    group.places.push_back(member_place(member));
    return;
  }
  Headers& own = group.headers.emplace_back();
  for (const Headers::Entry& entry : member.message.headers)
    if (is_key_header(entry.first)) own.append(entry.first, entry.second, entry.origin);
}

std::shared_ptr<const GroupedMessages> grouped_bodies(const Exchange& exchange) {
  if (!exchange.message.body.is_list()) return nullptr;
  const auto grouped = attached<GroupedMessages>(exchange);
  return grouped && grouped->is_list_of(exchange.message.body) ? grouped : nullptr;
}

void prepare_parts(Exchange& model, bool whole) {
  using enum GroupedMessages::Form;
  const auto grouped = attached<GroupedMessages>(model);
  if (!grouped || (grouped->form != bodies && grouped->form != records)) return;
  detach<GroupedMessages>(model);
  if (!whole && (grouped->headers_differ || grouped->keys_differ()))
    attach(model, std::make_shared<GroupedMessages>(GroupedMessages{
                      .list = {}, .form = stray, .headers_differ = grouped->headers_differ}));
}

}  // namespace drom
