#include "prove/diagnosis.hpp"

#include <algorithm>

namespace drom::prove {
namespace {

// The bean that an option of this step names; null if the files declare none.
YamlNode* bean_of(RouteTrees& trees, const YamlNode& step, std::string_view option) {
  const YamlNode* const reference = step.find(option);
  if (!reference) return nullptr;
  const std::string name = reference->text.substr(reference->text.find_last_of("#:") + 1);
  for (YamlNode* const bean : trees.beans())
    if (bean->find("name")->text == name) return bean;
  return nullptr;
}

class Doctor {
 public:
  Doctor(const Reference& reference, RouteTrees& trees, const Difference& difference,
         FaultKind fault)
      : reference_(reference),
        trees_(trees),
        difference_(difference),
        fault_(fault),
        own_(reference.same_delivery(difference.place)) {}

  Diagnosis run() {
    switch (difference_.left) {
      case Difference::Left::dropped: return here(Cause::handler_drops);
      case Difference::Left::told_success: return here(Cause::told_success);
      case Difference::Left::told_refusal: return here(Cause::told_refusal);
      case Difference::Left::not_undone: return here(Cause::not_undone);
      case Difference::Left::half_done: return here(Cause::half_done);
      case Difference::Left::overtaken: return here(Cause::overtaken);
      case Difference::Left::no: break;
    }
    if (difference_.shared_id) return here(Cause::shared_id);
    if (difference_.before_commit) return here(Cause::sent_before_commit);
    switch (difference_.harm) {
      case Harm::lost: return lost();
      case Harm::reordered: return reordered();
      case Harm::stuck: return here(own_.empty() ? Cause::unknown : Cause::unrepeatable);
      default: break;
    }
    // The faults that come earlier in a proof have found the other causes.
    Diagnosis out = doubled();
    if (fault_ == FaultKind::midnight) out.cause = Cause::clock_id;
    if (fault_ == FaultKind::freeze &&
        (out.cause == Cause::no_inbox || out.cause == Cause::no_request_key))
      out.cause = Cause::race;
    return out;
  }

 private:
  const Place& at(int64_t place) const { return reference_.place(place); }
  Diagnosis here(Cause cause) const { return {cause, difference_.place}; }

  int64_t around(const std::function<bool(const Place&)>& fits) const {
    const auto found = std::ranges::find_if(own_, [&](int64_t one) { return fits(at(one)); });
    return found == own_.end() ? -1 : *found;
  }
  int64_t around(StepRole role) const {
    return around([&](const Place& step) { return step.role == role; });
  }

  bool is_send() const {
    const auto step = reference_.steps.find(difference_.place);
    return step != reference_.steps.end() && step->second.kind == Event::Kind::sent;
  }
  bool is_file() const {
    return !is_send() && reference_.steps.contains(difference_.place) &&
           reference_.steps.at(difference_.place).flag;
  }

  bool keeps_in_memory(int64_t place) {
    const std::optional<RouteTrees::Step> step = trees_.step_at(at(place));
    if (!step) return false;
    const YamlNode* const bean = bean_of(trees_, step->options(), at(place).store_option);
    return bean ? bean->find("type")->text.contains("emory")
                : !step->options().find(at(place).store_option);
  }

  // The source is acknowledged while this step still has the message.
  std::optional<Diagnosis> in_memory() {
    for (const int64_t place : reference_.upstream(difference_.place)) {
      const Place& step = at(place);
      if (step.forgets) return {{Cause::forgetful_source, place}};
      if (step.role == StepRole::taps) return {{Cause::memory_tap, place}};
      const bool queues = step.endpoint.starts_with("seda:") && !reference_.counts.contains(place);
      if (queues && (step.is_send || !reference_.feeders.contains(step.route)))
        return {{Cause::memory_queue, place}};
      if (step.role == StepRole::groups && keeps_in_memory(place))
        return {{Cause::memory_group, place}};
      if (step.role == StepRole::holds || step.branch.starts_with("onCompletion"))
        return {{Cause::memory_step, place}};
    }
    return std::nullopt;
  }

  // A failure or a crash can part the id from the work.
  bool has_inbox_outside() const {
    const auto inbox = std::ranges::find(own_, inbox_);
    return inbox != own_.end() && std::none_of(inbox, own_.end(), [&](int64_t place) {
             return at(place).opens_unit || at(place).takes_keys;
           });
  }

  Diagnosis lost() {
    if (const std::optional<Diagnosis> found = in_memory()) return *found;
    if (has_inbox_outside()) return {Cause::inbox_outside, inbox_};
    if (std::ranges::any_of(reference_.events, [&](const Event& event) {
          return event.kind == Event::Kind::asked && event.flag && !own_.empty() &&
                 reference_.same_delivery(event.place).back() == own_.back();
        }))
      return here(Cause::early_cursor);
    const bool writes = std::ranges::any_of(reference_.steps, [&](const auto& step) {
      return step.second.kind == Event::Kind::wrote && !step.second.flag && !own_.empty() &&
             reference_.same_delivery(step.first).back() == own_.back();
    });
    if (fault_ == FaultKind::unavailable || fault_ == FaultKind::throttled)
      return here(Cause::ignored_status);
    const bool of_database = fault_ == FaultKind::database_away || fault_ == FaultKind::deadlock;
    if (!kills(fault_) &&
        (of_database || around(StepRole::catches) >= 0 || (!writes && inbox_ < 0)))
      return here(Cause::swallowed_error);
    if (!is_send() && !is_file()) return here(Cause::unknown);
    const bool in_unit =
        around([](const Place& step) { return step.opens_unit || step.takes_keys; }) >= 0;
    return here(in_unit ? Cause::send_after_commit : Cause::send_outside);
  }

  // The last step of the delivery, up to this one, that makes a value up for an id.
  int64_t random_step(int64_t up_to) {
    for (int64_t place = up_to; place >= 0; --place) {
      const Place& step = at(place);
      const bool of_delivery =
          std::ranges::any_of(own_, [&](int64_t one) { return at(one).route == step.route; });
      if (!of_delivery || (place != up_to && step.role != StepRole::sets_value)) continue;
      std::optional<RouteTrees::Step> node = trees_.step_at(step);
      if (!node) continue;
      YamlNode options = node->options();
      drop(options, "steps");
      bool random = false;
      visit(options, [&](YamlNode& one) { random = replace_random(one.text, "") || random; });
      if (random) return place;
    }
    return -1;
  }

  Diagnosis doubled() {
    if (own_.empty()) return here(Cause::unknown);
    if (const int64_t random =
            is_send() && difference_.has_ids ? random_step(difference_.place) : random_step(inbox_);
        random >= 0)
      return {Cause::random_id, random};
    if (is_file()) return here(Cause::file_name);
    if (inbox_ >= 0 && keeps_in_memory(inbox_)) return {Cause::memory_inbox, inbox_};
    if (const int64_t saga = around(StepRole::saga); saga >= 0) {
      if (keeps_in_memory(saga)) return {Cause::memory_saga, saga};
      if (const int64_t random = random_step(saga); random >= 0) return {Cause::random_id, random};
      const int64_t step = around(StepRole::saga_step);
      const auto written = step < 0 ? std::nullopt : trees_.step_at(at(step));
      const YamlNode* const local = written ? written->options().find("transacted") : nullptr;
      if (!is_send() && step >= 0 && (!local || local->text != "true"))
        return here(Cause::saga_step);
    }
    const Place& entry = at(own_.back());
    // A member has joined its group twice, or the receiver got something else.
    const bool repeats_send = is_send() && !difference_.changed;
    if (repeats_send && reference_.steps.at(difference_.place).number < 0)
      return here(Cause::takes_no_id);
    if (entry.has_caller && !entry.takes_keys && inbox_ < 0)
      return here(repeats_send && !difference_.has_ids ? Cause::no_id : Cause::no_request_key);
    if (repeats_send) return here(Cause::no_id);
    return has_inbox_outside() ? Diagnosis{Cause::inbox_outside, inbox_} : here(Cause::no_inbox);
  }

  Diagnosis reordered() {
    if (const std::optional<Diagnosis> found = in_memory()) return *found;
    for (const int64_t place : reference_.upstream(difference_.place)) {
      const std::optional<RouteTrees::Step> step =
          reference_.steps.contains(place) ? trees_.step_at(at(place)) : std::nullopt;
      if (!step || reference_.steps.at(place).kind != Event::Kind::wrote ||
          place == difference_.place)
        continue;
      const std::string text = to_yaml(step->item());
      for (const char* const form : {"?key=", "&key=", " key: "})
        if (text.contains(form)) return {Cause::other_key, place};
    }
    for (const int64_t place : reference_.upstream(difference_.place))
      if (at(place).is_route && !at(place).is_called) return {Cause::unordered, place};
    return here(Cause::unordered);
  }

  const Reference& reference_;
  RouteTrees& trees_;
  const Difference& difference_;
  FaultKind fault_;
  std::vector<int64_t> own_;
  int64_t inbox_ = around(&Place::is_inbox);
};

}  // namespace

Diagnosis diagnose(const Reference& reference, RouteTrees& trees, const Difference& difference,
                   FaultKind fault) {
  return Doctor(reference, trees, difference, fault).run();
}

std::string_view advice(Cause cause) {
  switch (cause) {
    case Cause::memory_queue:
      return "This queue is in memory, and the source is acknowledged once it has the message. Make it durable.";
    case Cause::memory_tap:
      return "The tap's copy is in memory, and nothing waits for it. Write it to an outbox.";
    case Cause::memory_group:
      return "The group is in memory, and its source does not wait for it. Give it a repository.";
    case Cause::memory_step:
      return "The source is acknowledged before this step is done. Do its work in the route, or behind an outbox.";
    case Cause::memory_saga:
      return "This saga has no name, so a repeat begins it again. Give it a `name` and a drom.sqlSagaService.";
    case Cause::memory_inbox:
      return "This inbox is in memory, so a restart forgets its ids. Keep them in the database, inside `transacted`.";
    case Cause::forgetful_source:
      return "This source forgets a message when it hands it over. Use a mode in which it waits for an acknowledgement.";
    case Cause::inbox_outside:
      return "The id and the work do not commit together. Put the inbox into a `transacted` block.";
    case Cause::send_outside:
      return "The commit and this send are two acts, and nothing repeats the second. Move the send into the `transacted` block, through an outbox.";
    case Cause::send_after_commit:
      return "This send waits for the commit, and nothing repeats it after that. Remove `outbox: none` from the data source, or send through an outbox.";
    case Cause::swallowed_error:
      return "The error is handled, but nothing keeps the message. Send it through an outbox, or to a dead letter endpoint.";
    case Cause::random_id:
      return "This id differs in each delivery, so nobody knows a repeat. Take it from the message.";
    case Cause::shared_id:
      return "Two messages have one id, so the receiver drops the second. Take it from the message.";
    case Cause::no_inbox:
      return "Nothing tells this step that it has had the message. Put it behind an inbox, in a `transacted` block.";
    case Cause::no_request_key:
      return "The caller repeats its request, and nothing knows it again. Give the source idempotencyKeys.";
    case Cause::no_id:
      return "The receiver cannot tell the repeat from a new message. Send an id that comes from the message.";
    case Cause::takes_no_id:
      return "This target cannot drop a repeat. Give it a command that can be repeated, or keep this state in the database.";
    case Cause::sent_before_commit:
      return "The send leaves before the commit, and tells of what is then rolled back. Send it through an outbox.";
    case Cause::other_key:
      return "Order is kept per key, and this step gives the two messages different ones. Let them keep theirs.";
    case Cause::file_name:
      return "The repeat adds to what the first attempt has written. Name the file after the message.";
    case Cause::saga_step:
      return "The saga repeats a step whose end it has not stored. With `transacted: true` both are one commit.";
    case Cause::unordered:
      return "This source goes on with later messages of a key. Let it take one at a time, and stop at a failure.";
    case Cause::unrepeatable:
      return "The first attempt has left something that makes each further one fail. Put the work behind an inbox.";
    case Cause::ignored_status:
      return "The route goes on as if this answer were a success. Let it fail, so that the message comes again.";
    case Cause::clock_id:
      return "A later repeat is not known again: its id depends on the clock, or is forgotten too soon. Take the id from the message.";
    case Cause::race:
      return "Both processes look before either has acted. Let a unique key decide: put the work behind an inbox, in a `transacted` block.";
    case Cause::handler_drops:
      return "The handler ends the message, and keeps too little to do its work later. Let it store the message, or leave the error unhandled.";
    case Cause::told_success:
      return "The caller takes this answer for a success. Answer with an error or the outcome, or with 202 if the message is kept.";
    case Cause::told_refusal:
      return "A 4xx tells the caller that nothing has happened. Answer 503 so that it repeats the request, and give a repeat the first answer.";
    case Cause::not_undone:
      return "The compensation ends without undoing the action. Let it change what the action has changed, and let its errors reach the saga.";
    case Cause::half_done:
      return "The saga takes this action for one call, which has failed, and so does not undo it. Give each effect a sagaStep of its own, or remove `singleCall`.";
    case Cause::overtaken:
      return "The handler puts a message aside while later ones of its key go on. Retry in place, so that the key waits, or let the receiver drop older versions.";
    case Cause::early_cursor:
      return "The next poll begins behind items that are not done. Commit the position with their rows, give the split `stopOnException`, and use a value that no two items share.";
    case Cause::unknown: break;
  }
  return "Put the changes of one message into one `transacted` block, behind an inbox.";
}

bool replace_random(std::string& text, std::string_view with) {
  bool found = false;
  for (const std::string_view start : {"${uuid", "${random(", "${exchangeId}", "${id}",
                                       "${messageId}", "${date:now", "${date:millis"})
    for (size_t at = text.find(start); at != std::string::npos; at = text.find(start, at)) {
      text.replace(at, std::min(text.find('}', at), text.size()) + 1 - at, with);
      at += with.size();
      found = true;
    }
  return found;
}

}  // namespace drom::prove
