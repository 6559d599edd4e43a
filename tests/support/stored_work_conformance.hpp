// What every adapter of spi/stored_work.hpp must do. A test fills in a WorkSubject over an empty
// store that nothing works on, and calls check_stored_work().
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "spi/stored_work.hpp"
#include "support/harness.hpp"

namespace drom::testing {

struct WorkSubject {
  Harness& harness;
  work::StoredWork& store;
  // Those in which `add` can leave an item.
  std::vector<work::Phase> phases;
  // Stores an item that is younger than all before. Each key is used once.
  std::function<void(work::Phase phase, const std::string& key, const std::string& body)> add;
  bool shows_bodies = true;
  bool done_is_ordered = true;
};

// The calls of a store for a test. An unexpected error fails it.
class WorkClient {
 public:
  WorkClient(Harness& harness, work::StoredWork& store) : harness_(harness), store_(store) {}

  work::Counts counts() { return value(store_.count()); }
  int64_t count(work::Phase phase) { return counts().of.at(static_cast<size_t>(phase)); }
  work::Page page(work::Query query) { return value(store_.list(std::move(query))); }
  std::vector<work::Item> all(work::Query query) {
    std::vector<work::Item> out;
    for (int pages = 0; pages < 1000; ++pages) {
      const work::Page one = page(query);
      EXPECT_LE(one.items.size(), query.limit);
      out.insert(out.end(), one.items.begin(), one.items.end());
      if (one.next.empty()) return out;
      query.after = one.next;
    }
    ADD_FAILURE() << "the list does not end";
    return out;
  }
  // The keys of all pages, separated by spaces.
  std::string keys(work::Query query) {
    std::string out;
    for (const work::Item& item : all(std::move(query))) out += (out.empty() ? "" : " ") + item.key;
    return out;
  }
  work::Item item(const std::string& key) {
    const std::vector<work::Item> found = all({.key = key});
    EXPECT_EQ(found.size(), 1U) << key;
    return found.empty() ? work::Item() : found.front();
  }
  work::Detail show(std::string id) { return value(store_.show(std::move(id))); }
  work::Changed act(work::Order order) { return value(store_.act(std::move(order))); }
  // The error of a call that must fail.
  template <class T>
  Error error(async<Result<T>> call) {
    const Result<T> result = harness_.run(std::move(call));
    EXPECT_FALSE(result.ok());
    return result ? Error() : result.error();
  }
  Error refusal(work::Order order) { return error(store_.act(std::move(order))); }

 private:
  template <class T>
  T value(async<Result<T>> call) {
    Result<T> result = harness_.run(std::move(call));
    if (result) return std::move(*result);
    ADD_FAILURE() << result.error().message();
    return T();
  }

  Harness& harness_;
  work::StoredWork& store_;
};

class WorkConformance : WorkClient {
 public:
  explicit WorkConformance(const WorkSubject& subject)
      : WorkClient(subject.harness, subject.store), s_(subject) {}

  void is_empty_at_first() {
    EXPECT_EQ(counts().of, work::Counts().of);
    EXPECT_TRUE(all({}).empty());
    for (const char* id : {"1", "x'y", "", "99999999999999999999"})
      EXPECT_EQ(error(s_.store.show(id)).kind, ErrorKind::rejected) << id;
  }

  void counts_and_pages_each_phase() {
    std::map<work::Phase, std::string> wanted;
    std::string open;
    for (int round = 0; round < 3; ++round)
      for (const work::Phase phase : s_.phases) {
        const std::string key = add(phase);
        wanted[phase] += (round == 0 ? "" : " ") + key;
        if (phase != work::Phase::done) open += (open.empty() ? "" : " ") + key;
      }
    for (const auto& [phase, expected] : wanted) {
      SCOPED_TRACE(to_string(phase));
      EXPECT_EQ(count(phase), 3);
      EXPECT_EQ(all({.phase = phase, .limit = 2}).size(), 3U);
      if (phase == work::Phase::done && !s_.done_is_ordered) continue;
      for (const size_t limit : {1, 2, 100})
        EXPECT_EQ(keys({.phase = phase, .limit = limit}), expected);
    }
    for (const size_t limit : {2, 100}) EXPECT_EQ(keys({.limit = limit}), open);
    EXPECT_EQ(error(s_.store.list({.after = "no cursor"})).kind, ErrorKind::data);
  }

  void finds_by_any_name() {
    for (const work::Phase phase : s_.phases) {
      SCOPED_TRACE(to_string(phase));
      const std::string key = add(phase);
      const work::Item one = item(key);
      EXPECT_EQ(one.phase, phase);
      for (const std::string& text : {one.id, key, one.event_id.empty() ? key : one.event_id})
        EXPECT_EQ(keys({.text = text, .limit = 1}), key) << text;
      EXPECT_EQ(keys({.key = key, .type = "no such type"}), "");
      if (!one.created) continue;
      const WallTime at = std::chrono::floor<milliseconds>(*one.created);
      EXPECT_EQ(keys({.key = key, .from = at, .to = at + milliseconds(1)}), key);
      EXPECT_EQ(keys({.key = key, .from = at + milliseconds(1)}), "");
      EXPECT_EQ(keys({.key = key, .to = at}), "");
    }
    for (const std::string& text :
         {std::string("%"), std::string("' OR 1=1"), std::string("\xff\0", 2)})
      EXPECT_EQ(keys({.text = text}), "");
  }

  void checks_the_phase_of_each_item() {
    EXPECT_EQ(refusal({"no such action", {"1"}, "ann"}).kind, ErrorKind::data);
    for (const work::Action& action : s_.store.info().actions) {
      if (action.name == "edit" || action.name == "replay") continue;
      for (const work::Phase phase : s_.phases) {
        SCOPED_TRACE(action.name + " of " + std::string(to_string(phase)));
        const work::Item one = item(add(phase));
        const bool applies = std::ranges::count(action.phases, phase) > 0 &&
                             std::ranges::count(one.barred, action.name) == 0;
        const work::Phase other = phase == work::Phase::dead ? work::Phase::due : work::Phase::dead;
        EXPECT_EQ(act({action.name, {one.id}, "ann", "", {}, "", {other}}).count, 0);
        const work::Changed changed = act({action.name, {one.id, "987654321"}, "ann", "a reason"});
        EXPECT_EQ(changed.count, applies ? 1 : 0);
        EXPECT_EQ(changed.refused.size(), applies ? 1U : 2U);
        if (!applies) {
          EXPECT_EQ(item(one.key).phase, phase);
        } else if (action.destroys) {
          EXPECT_EQ(keys({.key = one.key, .phase = phase}), "");
          if (phases_of("retry")) {
            EXPECT_EQ(act({"retry", {one.id}, "ann"}).count, 0);
          }
        } else {
          const auto is_it = [](const work::Event& event) {
            return event.actor == "ann" && event.detail == "a reason";
          };
          EXPECT_EQ(std::ranges::count_if(show(one.id).events, is_it), 1);
        }
      }
    }
  }

  void edits_byte_for_byte() {
    const std::vector<work::Phase>* const phases = phases_of("edit");
    for (const work::Phase phase : s_.phases) {
      const work::Item one = item(add(phase));
      const work::Detail before = show(one.id);
      if (!s_.shows_bodies) continue;
      ASSERT_EQ(before.messages.size(), 1U);
      EXPECT_EQ(before.messages[0].body, kBody);
      if (!phases) continue;
      const bool applies =
          std::ranges::count(*phases, phase) > 0 && std::ranges::count(one.barred, "edit") == 0;
      const work::StoredMessage edited{kEdited, before.messages[0].headers};
      EXPECT_EQ(act({"edit", {one.id}, "ann", "a typo", edited}).count, applies ? 1 : 0);
      const work::Detail after = show(one.id);
      EXPECT_EQ(after.messages.at(0).body, applies ? kEdited : kBody);
      EXPECT_EQ(after.item.event_id, one.event_id);
      ASSERT_EQ(after.originals.size(), applies ? 1U : 0U);
      if (!applies) continue;
      EXPECT_EQ(after.originals[0].body, kBody);
      EXPECT_NE(after.item.phase, phase);
    }
  }

 private:
  // As PostgreSQL's jsonb writes them, so that such a column can pass too.
  static constexpr const char* kBody = R"({"z": 9007199254740993, "aa": 1.10, "name": "Zoe"})";
  static constexpr const char* kEdited = R"({"z": 9007199254740993, "aa": 1.10, "name": "Zoë"})";

  std::string add(work::Phase phase) {
    std::string key = "k" + std::to_string(++added_);
    s_.add(phase, key, kBody);
    return key;
  }
  const std::vector<work::Phase>* phases_of(const std::string& name) const {
    const std::vector<work::Action>& actions = s_.store.info().actions;
    const auto at = std::ranges::find(actions, name, &work::Action::name);
    return at == actions.end() ? nullptr : &at->phases;
  }

  const WorkSubject& s_;
  int added_ = 0;
};

inline void check_stored_work(const WorkSubject& subject) {
  WorkConformance checks(subject);
  checks.is_empty_at_first();
  checks.counts_and_pages_each_phase();
  checks.finds_by_any_name();
  checks.checks_the_phase_of_each_item();
  checks.edits_byte_for_byte();
}

}  // namespace drom::testing
