#include "eip/steps/aggregate/group_content.hpp"

#include <algorithm>

#include "eip/grouped_messages.hpp"
#include "spi/attachments/tenant.hpp"

namespace drom {
namespace {

constexpr std::string_view kCollected = "CamelGroupedExchange";
constexpr size_t kBackupPart = 32;

}  // namespace

Result<void> GroupContent::add(const MergeRule& rule, const Exchange& part, size_t size) {
  id_.add(part);
  links_before_ = links_.members.size();
  links_.add(part);
  if (rule.collector) {
    if (!merged_) {
      merged_ = part.detached();
      Properties& properties = merged_->properties;
      properties.set(kCollected, rule.collector->empty());
      // Each arrival looks for it, so it goes to the front.
      std::rotate(properties.begin(), std::prev(properties.end()), properties.end());
    }
    Value& all = *merged_->properties.find(kCollected);
    length_before_ = all.is_list() ? all.as_list()->size() : all.raw().size();
    if (rule.collector->keeps_headers()) {
      headers_.resize(length_before_);  // drops those of an undone part
      headers_.push_back(part.message.headers);
      places_.resize(length_before_);
      places_.push_back(member_place(part));
    }
    return rule.collector->add(all, part);
  }
  if (merged_ && merged_->failed()) return *merged_->error;  // undo() could not restore it
  if (merged_ && (!backup_ || backup_->parts.size() >= size / kBackupPart))
    backup_ = std::make_unique<Backup>(Backup{merged_->copy(), {}});
  if (backup_) backup_->parts.push_back(part.detached());
  Result<Exchange> merged = merge(*rule.strategy, std::exchange(merged_, {}), part.detached());
  if (!merged || merged->failed()) {
    undo(rule);
    return merged ? *merged->error : merged.error();
  }
  merged_ = std::move(*merged);
  set_tenant(*merged_, tenant_of(part));  // a strategy can return a new exchange
  return {};
}

void GroupContent::undo(const MergeRule& rule) {
  links_.members.resize(links_before_);
  if (rule.collector) {
    Value& all = *merged_->properties.find(kCollected);
    return all.is_list() ? all.list().resize(length_before_) : all.text().resize(length_before_);
  }
  const std::unique_ptr<Backup> backup = std::move(backup_);
  if (!backup) return merged_.reset();
  backup->parts.pop_back();
  merged_ = std::move(backup->merged);
  const OwnTenantPtr tenant = tenant_of(*merged_);
  for (Exchange& part : backup->parts) {
    Result<Exchange> merged = merge(*rule.strategy, std::exchange(merged_, {}), std::move(part));
    merged_ = merged ? std::move(*merged) : Exchange();
    if (!merged) merged_->fail(merged.error());
    if (merged_->failed()) return;
    set_tenant(*merged_, tenant);
  }
}

Exchange GroupContent::take(const MergeRule& rule) {
  if (rule.collector) {
    Value all = std::move(*merged_->properties.find(kCollected));
    merged_->properties.erase(kCollected);
    if (rule.collector->keeps_headers())
      attach(*merged_, std::make_shared<GroupedMessages>(
                           GroupedMessages{all, std::move(headers_), std::move(places_)}));
    rule.collector->put(std::move(all), *merged_);
  }
  id_.name(*merged_);
  links_.put_on(*merged_);
  return std::move(*merged_);
}

}  // namespace drom
