#include "eip/steps/aggregate/group_content.hpp"

#include <algorithm>

#include "spi/attachments/tenant.hpp"
#include "spi/envelope.hpp"
#include "spi/kept_form.hpp"

namespace drom {
namespace {

constexpr std::string_view kCollected = "CamelGroupedExchange";
constexpr size_t kBackupPart = 32;

std::shared_ptr<GroupedMessages> members_for(const MergeRule& rule, const Exchange& first) {
  using enum GroupedMessages::Form;
  if (rule.collector->keeps_headers()) return std::make_shared<GroupedMessages>();
  const bool keeps = rule.keeps_envelopes;
  if (rule.collector->kind != Collector::Kind::bodies || (!keeps && !envelope::is_record(first)))
    return nullptr;
  auto out = std::make_shared<GroupedMessages>();
  out->form = keeps ? records : bodies;
  add_member(*out, first);
  out->replaced = out->headers.front();
  return out;
}

void keep_first_members(GroupedMessages& group, size_t count) {
  if (group.headers.size() <= count) return;
  group.headers.resize(count);
  group.keys.list().resize(count);
  group.places.resize(std::min(count, group.places.size()));
}

}  // namespace

void GroupContent::note_member(const Exchange& part) {
  keep_first_members(*members_, length_before_);  // drops an undone part
  if (members_->form == GroupedMessages::Form::bodies && part.message.body.is_null()) return;
  add_member(*members_, part);
  if (!members_->headers_differ && members_->form == GroupedMessages::Form::records)
    members_->headers_differ = !envelope::is_alike(merged_->message.headers, part.message.headers);
}

Result<void> GroupContent::add(const MergeRule& rule, const Exchange& part, size_t size) {
  id_.add(part);
  has_keys_ |= !own_key(part).empty();
  links_before_ = links_.members.size();
  links_.add(part);
  if (rule.collector) {
    if (!merged_) {
      merged_ = part.detached();
      members_ = members_for(rule, part);
      Properties& properties = merged_->properties;
      properties.set(kCollected, rule.collector->empty());
      // Each arrival looks for it, so it goes to the front.
      std::rotate(properties.begin(), std::prev(properties.end()), properties.end());
    }
    Value& all = *merged_->properties.find(kCollected);
    length_before_ = all.is_list() ? all.as_list()->size() : all.raw().size();
    if (members_) note_member(part);
    if (!members_ || members_->form != GroupedMessages::Form::records)
      return rule.collector->add(all, part);
    all.list().push_back(part.message.body);  // also a tombstone
    return {};
  }
  if (merged_ && merged_->failed()) return *merged_->error;  // undo() could not restore it
  if (merged_ && (!backup_ || backup_->parts.size() >= size / kBackupPart))
    backup_ = std::make_unique<Backup>(Backup{merged_->copy(), {}});
  if (backup_) backup_->parts.push_back(part.detached());
  const OwnTenantPtr tenant = tenant_of(merged_ ? *merged_ : part);
  Result<Exchange> merged = merge(*rule.strategy, std::exchange(merged_, {}), part.detached());
  if (!merged || merged->failed()) {
    undo(rule);
    return merged ? *merged->error : merged.error();
  }
  merged_ = std::move(*merged);
  // A strategy can return any exchange, but the group keeps the tenant of its first member.
  if (!tenant && tenant_of(*merged_)) detach<OwnTenant>(*merged_);
  set_tenant(*merged_, tenant);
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
    if (members_) {
      keep_first_members(*members_, all.as_list()->size());
      members_->list = all;
      if (members_->form == GroupedMessages::Form::wrapped)
        attach(*merged_, std::move(members_));
      else
        attach_lasting(*merged_, typeid(GroupedMessages), std::move(members_));
    }
    rule.collector->put(std::move(all), *merged_);
  }
  id_.name(*merged_);
  links_.put_on(*merged_);
  return std::move(*merged_);
}

}  // namespace drom
