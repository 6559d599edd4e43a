#include "drom/model/exchange.hpp"

#include <algorithm>

#include "model/attachment.hpp"

namespace drom {

BodyMark::BodyMark(const Value& body, const std::shared_ptr<BodyStream>& stream) {
  if (stream) {
    owner_ = stream;
    begin_ = stream.get();
    return;
  }
  if (const Bytes* const bytes = body.as_bytes()) owner_ = bytes->owner();
  size_ = body.raw().size();
  if (body.is_null()) return;
  // Values of other kinds have no bytes and were never received: a mark of them equals no other.
  begin_ = body.is_text() || body.is_bytes() ? body.raw().data() : static_cast<const void*>(this);
}

bool operator==(const BodyMark& a, const BodyMark& b) {
  return a.begin_ == b.begin_ && a.size_ == b.size_ && !a.owner_.owner_before(b.owner_) &&
         !b.owner_.owner_before(a.owner_);
}

Exchange Exchange::copy() const {
  Exchange out;
  out.message.body = message.body;
  out.message.headers = message.headers;
  out.properties = properties;
  out.reset_to(*this);
  return out;
}

// Most members are equal already, and a comparison is cheaper than these assignments.
void Exchange::reset_to(const Exchange& model) {
  const auto take = [](auto& own, const auto& other) {
    if (own != other) own = other;
  };
  take(message.stream, model.message.stream);
  message.answer = model.message.answer;
  message.described = model.message.described;
  if (!variables.empty() || !model.variables.empty()) variables = model.variables;
  pattern = model.pattern;
  flow = Flow::running;
  error_exhausted = handled = false;
  depth = model.depth;
  delivery = model.delivery;
  kept = model.kept;
  redelivered = model.redelivered;
  redeliverable = model.redeliverable;
  relayed = model.relayed;
  error = nullptr;
  caught = model.caught ? std::make_unique<Error>(*model.caught) : nullptr;
  unit = model.unit;
  serial = model.serial;
  take(key, model.key);
  take(sequence, model.sequence);
  order_fixed_ = model.order_fixed_;
  transaction = model.transaction;
  created = model.created;
  take(original, model.original);
  sent_to = model.sent_to;
  take(completions, model.completions);
  take(attachments, model.attachments);
  from_route = model.from_route;
  take(parsed_, model.parsed_);
}

Exchange Exchange::detached() const {
  Exchange out = copy();
  out.unit = nullptr;
  out.transaction = 0;
  out.sequence.clear();
  out.order_fixed_ = false;
  out.original = nullptr;
  out.completions = nullptr;
  out.attachments = nullptr;
  out.parsed_ = nullptr;
  for (const Attachment* one = attachments.get(); one; one = one->next.get())
    if (one->lasting) attach_lasting(out, *one->type, one->value);
  out.depth = 0;
  out.delivery = 0;
  out.kept = out.redeliverable = out.relayed = false;
  return out;
}

void Exchange::catch_error() {
  DROM_ASSERT(error);
  caught = std::move(error);
  flow = Flow::running;
  error_exhausted = false;
  handled = false;
}

bool shares_a_unit(const Batch& batch) {
  if (batch.size() < 2 || !batch.front().unit) return false;
  return std::ranges::all_of(
      batch, [&](const Exchange& exchange) { return exchange.unit == batch.front().unit; });
}

}  // namespace drom
