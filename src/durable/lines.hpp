// Chooses the rows to take from a queue whose messages have many destinations. Each destination has
// a number, and a line in which its rows stand while they cannot run. So a look for due rows never
// passes over the backlog of another destination, and the destinations take turns. Event loop
// thread only.
//
// A line is one value of due_at in the far future, so the index on due_at lists its rows in order.
// The lane of a row begins with the number, which also gives the bucket: one process serves a
// destination, and its limits need no counter in the database. Rows wait for each other if they
// also have the same mark (key_marks.hpp).
#pragma once

#include <map>
#include <unordered_map>

#include "durable/key_marks.hpp"
#include "durable/queue_order.hpp"

namespace drom::durable {

// These are stored. The column `size` of such a row has its line, which is between 1 and 2^32.
inline constexpr std::string_view kLinesPrefix = "deliveries:";  // of the names of these queues
inline constexpr int64_t kFirstLineAt = 400'000'000'000'000;
inline constexpr int kLaneBits = 31;
int64_t lane_in_line(int64_t line, int64_t hash_of_key);
inline int64_t line_of_lane(int64_t lane) { return lane >> kLaneBits; }

// last_error begins with this if the row has failed by its own fault, and not its destination's.
inline constexpr std::string_view kRefused = "refused: ";
enum class Waits : uint8_t { all, unrefused };
// Makes the rows of a line due that wait for a retry.
sql::Command end_waits(const sql::Syntax& syntax, const std::string& queue, int64_t line,
                       Waits which = Waits::all);
// Counts those, and the rows that stand in the line, up to 10,000.
sql::Command count_waiting(const sql::Syntax& syntax, const std::string& queue, int64_t line);

// What the destinations take.
class LineGate {
 public:
  struct Room {
    size_t rows = 0;
    SteadyTime again;     // when to ask again, if these are not enough
    bool newest = false;  // the key of the newest row that has not failed goes first
  };
  virtual ~LineGate() = default;
  // Comes in each look, before room() for these lines, and after their rows were seen.
  virtual async<Result<void>> refresh(std::vector<int64_t> lines) = 0;
  // `crowded`: more than half of the queue's places are in use.
  virtual Room room(int64_t line, size_t running, bool crowded) = 0;
  virtual void went(int64_t line) = 0;
};

class Lines {
 public:
  Lines(sql::Database& database, std::string name, size_t places, LineGate& gate, Clock& clock);

  struct Running {
    int64_t lane = 0, seq = 0, bytes = 0;
    bool in_line = false;
    std::string mark = {};
  };
  struct Choice {
    std::vector<List> rows;     // to claim: seq, bytes, id, completed_by, lane, owner
    std::optional<Trip> moves;  // puts other rows into their lines
    milliseconds next = milliseconds::max();
    Sighting seen;
  };
  // At most one row of each key. The keys of `running` count as busy during the whole call.
  async<Result<Choice>> choose(size_t max, int64_t bucket_mask, std::vector<Running> running);
  // A row of this lane was settled.
  void ended(int64_t lane);
  // Looks for the lines again, as after an error.
  void forget() { mask_ = 0; }

 private:
  struct Line {
    SteadyTime ask_at{};
    SteadyTime deep_at{};  // until then, only its first rows are read
  };
  struct Round;

  void wake(int64_t lane);
  async<Result<void>> discover();
  async<Result<void>> read_due(Round& round);
  async<Result<void>> read_heads(Round& round);
  static Unmarked unmarked(const Round& round);
  size_t room(const Round& round, int64_t line);
  bool take(Round& round, const List& row);
  void decide(Round& round);

  sql::Database& database_;
  const sql::Syntax& syntax_;
  std::string name_;
  size_t places_;
  LineGate& gate_;
  Clock& clock_;
  std::string next_, due_, heads_, newest_, filled_;
  ListSql move_;
  std::map<int64_t, Line> lines_;  // those that can have rows
  std::vector<int64_t> settled_;   // lanes, since choose() has begun
  size_t moved_ = 0;               // rows, in the latest round
  int64_t mask_ = 0;
  int64_t discovered_ = 0;  // the search goes on after this line
  SteadyTime discover_at_{};
};

}  // namespace drom::durable
