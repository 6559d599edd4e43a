// One shape for all work that waits in a store: outboxes, subscribers, sagas, groups, timers and dead
// letters. Each store adds an adapter to the WorkBoard; the admin API knows only the board.
// Event loop thread only.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/build_context.hpp"

namespace drom::work {

enum class Phase : uint8_t {
  open,       // collects messages or waits for a reply
  scheduled,  // waits for its time
  due,
  running,
  retrying,
  parked,  // waits for an operator, and blocks its key
  dead,
  done,
};
inline constexpr size_t kPhases = 8;
std::string_view to_string(Phase phase);
std::optional<Phase> parse_phase(std::string_view name);

inline constexpr int64_t kCountMax = 10'000;  // count() reads no further in one phase
inline constexpr size_t kPageMax = 500;       // of Query::limit and Order::ids

struct Action {
  std::string name;           // retry, edit, discard, replay, or one of the store's own
  std::vector<Phase> phases;  // in which it applies
  bool destroys = false;
  bool offered = true;  // false: only a second name of another action
};

struct Info {
  std::string kind;    // outbox, subscriber, saga, group, timer or dead-letters
  std::string name;    // unique in its kind and source; a subscriber is OUTBOX.SUBSCRIBER
  std::string source;  // the name of the data source
  std::vector<Action> actions;
  std::vector<std::string> targets{};  // the subscribers to which `replay` can send
};

struct Counts {
  bool is_least(size_t phase) const { return partial.at(phase) || of.at(phase) >= kCountMax; }

  std::array<int64_t, kPhases> of{};    // by phase; kCountMax means at least so many
  std::array<bool, kPhases> partial{};  // rows that were not read can be of this phase
  std::optional<WallTime> oldest{};     // since when a due, running or retrying item should move
  std::string trouble{};                // why nothing moves, such as "no relay holds a lease"
  std::string note{};                   // what else an operator wants to know, as one line
};

// What an item waits for.
struct Wait {
  std::string text{};  // "its next attempt", "an earlier event of its key"; empty: nothing
  std::optional<WallTime> until{};  // the next attempt, or a deadline
  std::string item{};               // the id of the item of this store that blocks it
  std::string target{};             // the endpoint or route that has to take it
};

struct Item {
  std::string id;  // names it in its store
  std::string key{};
  std::string type{};
  std::string state{};  // the store's own word
  Phase phase = Phase::due;
  std::string error{};  // of the last attempt
  int64_t attempts = 0;
  std::optional<WallTime> created{};
  std::string event_id{};
  std::string trace_id{};  // 32 hex digits
  Wait wait{};
  std::vector<std::string> barred{};   // the actions that it refuses, also in their phases
  std::vector<std::string> signals{};  // those that a saga can still take
  Object columns{};                    // its row, as `drom outbox list` and the like print it
};

// Empty fields select everything.
struct Query {
  std::string text{};  // equals the id, the key or the event id, as a log prints them
  std::string key{};
  std::string type{};
  std::optional<Phase> phase{};  // without it, `done` is listed only for `text` or `key`
  std::optional<WallTime> from{};
  std::optional<WallTime> to{};  // from <= created < to
  std::string after{};           // Page::next
  size_t limit = 100;
  // A part of the key, in any case. It only saves reading, so the caller checks each item.
  std::string search{};
};

// Oldest first. One call reads a bounded number of rows, so a page can be short and still have a `next`.
struct Page {
  std::vector<Item> items;
  std::string next{};  // empty: the end
};

// A message as stored. The API masks it.
struct StoredMessage {
  std::string body;  // the stored text or bytes, never parsed and written again
  Object headers{};
};

struct Event {
  std::optional<WallTime> at;
  std::string what;      // "called", "failed", "edit"
  std::string step{};    // of a saga
  std::string detail{};  // an error, or an operator's reason
  std::string actor{};
  bool failed = false;
  // Of a saga's step:
  std::array<int64_t, 3> attempts{};  // of its action, compensation and completion
  std::string decision{};             // the branch that it has taken
  std::string signal{};               // the one that has ended its wait
};

struct Detail {
  Item item;
  std::vector<StoredMessage> messages{};   // at most 100
  std::vector<StoredMessage> originals{};  // before each edit, oldest first
  std::vector<Event> events{};             // the latest kPageMax, oldest first
  int64_t events_before = 0;               // those that are left out
  Object more{};                           // facts of this kind of store, as names and texts
};

struct Order {
  std::string action;
  std::vector<std::string> ids;
  std::string actor;
  std::string reason{};
  // edit: one id. Keeps the original, replaces body and headers, and retries. signal: its body.
  std::optional<StoredMessage> replacement{};
  std::string target{};  // replay: one of Info::targets; signal: one of Item::signals
  // The phases in which the operator has seen the items; empty: any. One that has left them stays.
  std::vector<Phase> seen_in{};
  // identity_of() the items that the operator has seen, by id. A database that goes back in time
  // gives their ids to other items.
  std::map<std::string, std::string> seen_as{};

  static std::string identity_of(const Item& item) {
    return item.event_id + '@' +
           std::to_string(item.created.value_or(WallTime()).time_since_epoch().count());
  }
  bool means(const Item& item) const {
    const auto seen = seen_as.find(item.id);
    return seen == seen_as.end() || seen->second == identity_of(item);
  }
  bool suits(const Item& item) const {
    return std::ranges::count(item.barred, action) == 0 &&
           (action != "signal" || std::ranges::count(item.signals, target) > 0);
  }
  bool expects(Phase phase) const {
    return seen_in.empty() || std::ranges::count(seen_in, phase) > 0;
  }
};

struct Changed {
  int64_t count = 0;
  std::vector<std::string> refused{};  // one sentence for each other id
  std::string warning{};               // such as a replay that is older than an inbox remembers
};

// Errors: `rejected` = no such item, `data` = the request is wrong (a cursor, a body that the column
// does not take); the others are those of the database.
class StoredWork {
 public:
  virtual ~StoredWork() = default;
  virtual const Info& info() const = 0;
  // Its time does not grow with the number of rows.
  virtual async<Result<Counts>> count() = 0;
  virtual async<Result<Page>> list(Query query) = 0;
  virtual async<Result<Detail>> show(std::string id) = 0;
  // The next two answer in the words of this kind of store, or with null if it has none of its own.
  // Exact counts, as a list of objects. It reads each row that `query` selects, so it can be slow.
  virtual async<Result<Value>> summary(Query query);
  // An object with what else is stored about an item, beside Item::columns. Messages are masked.
  virtual async<Result<Value>> record(std::string id);
  // One transaction, which checks the phase of each item and records the order.
  virtual async<Result<Changed>> act(Order order) = 0;
};

class WorkBoard {
 public:
  using Stores = std::vector<std::shared_ptr<StoredWork>>;
  // Names the stores of one place. It can look into a database, for those that other processes made.
  using Finder = std::function<async<Result<Stores>>()>;

  static WorkBoard& of(Lifetime& engine);

  // While the engine is built. Stores must work without a start, on a database that is open.
  // A second finder of the same name is dropped.
  void add(std::string name, Finder finder) {
    finders_.emplace(std::move(name), std::move(finder));
  }

  struct Found {
    Stores stores;                      // of equal kind, name and source, the first
    std::vector<std::string> problems;  // of the finders that failed
  };
  async<Found> find() const;

  // Fails for something that an operator should know, although all stores can be read.
  using Check = std::function<async<Result<void>>()>;
  void add_check(std::string name, Check check) {
    checks_.emplace(std::move(name), std::move(check));
  }
  async<std::vector<std::string>> warnings() const;

 private:
  std::map<std::string, Finder> finders_;
  std::map<std::string, Check> checks_;
};

}  // namespace drom::work
