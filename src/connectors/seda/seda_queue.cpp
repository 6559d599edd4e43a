#include "connectors/seda/seda_queue.hpp"

#include <algorithm>
#include <ranges>

namespace drom::seda {

void Reply::answered(Exchange exchange) {
  if (pending == 0) return;
  answer = std::move(exchange);  // with several consumers the last reply wins, as in Camel
  if (--pending == 0) alarm->ring();
}

void Reply::failed(Error error) {
  if (pending == 0) return;
  failure = std::move(error);
  if (--pending == 0) alarm->ring();
}

Queue::Queue(std::string name, Queues& all, Holders& holders)
    : name_(std::move(name)), all_(all), holders_(holders) {
  holders.queues.emplace_back(std::bind_front(&Queue::works_for, this));
}

bool Queue::works_for(const HoldSource* source) const {
  const auto is_of_source = [source](const Item& item) {
    return item.claim && item.claim->hold->from(source);
  };
  const auto works = [&](const std::shared_ptr<Inbox>& inbox) {
    return std::ranges::any_of(inbox->running | std::views::values, is_of_source) ||
           (inbox->workers > 0 && std::ranges::any_of(inbox->items, is_of_source));
  };
  return works(common_) || std::ranges::any_of(own_, works);
}

void Queue::end(const Item& item, const Error* error) {
  if (!item.claim) return;
  item.claim->end(error ? std::make_shared<const Error>(*error) : nullptr);
  if (error) return holders_.return_stale();
  holders_.changed.ring_all();
}

Result<void> Queue::fix_size(size_t size, bool given) {
  if (!given) return {};
  if (size_given_ && size != size_)
    return Error(ErrorKind::config,
                 "'seda:" + name_ + "' has size " + std::to_string(size_) + " elsewhere and " +
                     std::to_string(size) + " here",
                 "give the size of a queue once");
  size_ = size;
  size_given_ = true;
  return {};
}

bool Queue::full() const {
  if (common_->items.size() >= size_) return true;
  return std::any_of(own_.begin(), own_.end(),
                     [&](const auto& inbox) { return inbox->items.size() >= size_; });
}

void Queue::push(Item item, const Exchange* held) {
  const auto add = [held](Inbox& inbox, Item one) {
    if (held) one.claim = GroupClaim::of_copy(*held);
    if (one.claim) {
      attach(one.exchange, one.claim->hold);
      one.exchange.redeliverable = one.claim->hold->returnable();
      one.exchange.relayed = held->relayed;
    }
    inbox.items.push_back(std::move(one));
    inbox.consumers.ring_one();
  };
  if (own_.empty()) return add(*common_, std::move(item));
  if (item.reply) item.reply->pending = own_.size();
  for (const auto& inbox : own_) add(*inbox, Item{item.exchange.copy(), item.reply});
}

uint64_t Queue::next_delivery() {
  constexpr uint64_t kTag = uint64_t{0x5EDA} << 48U;
  return kTag | ++all_.deliveries_;
}

std::vector<const Queue*> Queue::occupied_by(const Exchange& exchange) const {
  std::vector<const Queue*> out;
  for (const Queue& queue : all_.queues_ | std::views::values) {
    const auto item = queue.common_->running.find(exchange.delivery);
    if (item == queue.common_->running.end()) continue;
    if (item->second.reply) out = item->second.reply->occupied;
    out.push_back(&queue);
  }
  return out;
}

Result<void> Queue::can_serve(const std::vector<const Queue*>& occupied) const {
  const auto taken = static_cast<size_t>(std::ranges::count(occupied, this));
  if (taken == 0 || taken < common_->workers) return {};
  std::string cycle;
  for (auto at = std::ranges::find(occupied, this); at != occupied.end(); ++at)
    cycle += "seda:" + (*at)->name_ + " -> ";
  return Error(ErrorKind::config, "the request would wait for itself: " + cycle + "seda:" + name_,
               "call the route by direct:, or send with waitForTaskToComplete=Never");
}

void Queue::withdraw(const Reply& reply) {
  const auto of_reply = [&](const Item& item) { return item.reply.get() == &reply; };
  std::erase_if(common_->items, of_reply);
  for (const auto& inbox : own_) std::erase_if(inbox->items, of_reply);
  space.ring_one();
}

std::shared_ptr<Inbox> Queue::subscribe(bool multiple) {
  ++declared_;
  if (!multiple) return common_;
  auto inbox = std::make_shared<Inbox>();
  // The first subscriber gets the items that were queued earlier.
  if (own_.empty()) inbox->items = std::exchange(common_->items, {});
  own_.push_back(inbox);
  return inbox;
}

void Queue::unsubscribe(const std::shared_ptr<Inbox>& inbox) {
  --declared_;
  std::erase(own_, inbox);
}

}  // namespace drom::seda
