// Lets `split` and targets turn the items of a batch or group back into messages. The list is
// recognised by identity, so data of the same shape cannot set headers. Event loop thread only.
#pragma once

#include "model/attachment.hpp"
#include "spi/call_id.hpp"

namespace drom {

struct GroupedMessages {
  enum class Form : uint8_t {
    wrapped,  // an item is an object with a body and headers
    bodies,   // an item is a body, and `headers` has at most its key
    records,  // an item is a body, and `headers` has all of its own
    stray,    // a part of a list that a step has made from them, so it can have those of another
  };

  Value list;                             // shares its items with the body of the group
  std::vector<Headers> headers = {};      // of each item, with their origins; can be empty
  std::vector<CallPlacePtr> places = {};  // the same; empty for the replies of one message
  Value keys = {};                        // a list, or null if no item has a key
  Form form = Form::wrapped;
  // The headers of the list itself that `headers` replace, unless a step has changed them.
  Headers replaced = {};
  bool headers_differ = false;  // the list's own headers do not stand for each item

  bool is_list_of(const Value& body) const {
    return (form == Form::bodies || form == Form::records) && body.as_list() == list.as_list();
  }
  bool keys_differ() const;
  // Gives `part`, which has the headers of the list, the key and headers of an item.
  void enter(Exchange& part, size_t index) const;
  // For the result of a split, which a strategy has made from a part: it gets back what enter() has
  // replaced of the headers `of_list`. `in_order`: if its body is a list of this size, it has the parts.
  void leave(Exchange& whole, const Headers& of_list, bool in_order) const;
  // As enter() with a new exchange, for a target that sends the items.
  Exchange item(const Headers& of_list, size_t index) const;
};

// Adds an item's headers to those of its group, in the form that the group has.
void add_member(GroupedMessages& group, const Exchange& member);

// Null unless the body is the unchanged list of a batch or a group of bodies.
std::shared_ptr<const GroupedMessages> grouped_bodies(const Exchange& exchange);

// For a split of the message that `model` is a copy of. `whole`: its parts are the items of
// grouped_bodies(). Tells the parts what they lack, and hides the list from splits inside.
void prepare_parts(Exchange& model, bool whole);

// `part` has item `index` of a split as its body.
inline void unwrap_grouped(Exchange& part, size_t index) {
  const Object* item = part.message.body.as_object();
  const auto grouped = item ? attached<GroupedMessages>(part) : nullptr;
  if (!grouped || grouped->form != GroupedMessages::Form::wrapped) return;
  const List& items = *grouped->list.as_list();
  if (index >= items.size() || items[index].as_object() != item) return;
  if (const Value* const message = item->find("message")) item = message->as_object();
  part.message.body = *item->find("body");
  grouped->enter(part, index);
}

}  // namespace drom
