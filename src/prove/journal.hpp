// What happens in one trial, in a file that outlives the killed process: its successor reads the
// world from it, and the judge the result. One thread.
#pragma once

#include <string>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/base/value.hpp"
#include "drom/spi/registry.hpp"

namespace drom::prove {

struct Event {
  enum class Kind : uint8_t {
    place,        // data: a Place
    reached,      // place
    data_source,  // what
    point,        // what: a boundary; place, target; body: its name; number: a Failing;
                  // key: the data source; flag: no other process can write now
    fault,        // the same, where the fault has struck
    restart,
    start_failed,  // after the restart; the next process does not run `init`
    step,          // number: the step of the test that has ended
    queued,        // number: the input; target: its route; key, body; data: headers and bytes
    acknowledged,  // number
    failed,        // number; what: the error; flag: the source has given it up
    answered,      // number: the input; place; body; data: the status, 0 for a failed call of the
                   // test; flag: an error was handled
    step_failed,   // place, body
    saga_call,     // place: that of the action or, with flag, of the compensation
    sent,          // place, target, body, key, ids; what: the operation; flag: it is judged;
    // number: 1 if the receiver goes by ids, -1 if it takes none; data: the routes that read it
    refused,   // by the failNext of the mock `key`: target, body
    wrote,     // place, target, key; what: the statement; flag: to a file; number: the rows, or -1.
               // It is committed
    writing,   // place: a statement that commits by itself has begun
    consumed,  // a source that runs for real has settled a message. flag: it has failed for good;
               // place; what: the error
    folder,    // body: one that a route writes to
    fact,      // at the end. target: a table, store or folder; data; key: the kind of store;
               // flag: it needs an operator, or keeps failing; number: 1 if it is due;
               // ids: the column that SQLite fills with a serial number
    assumed,   // what
    asked,     // place; what, body: the first request of a step that reads; flag: it polls pages
    untried,   // what
    unmet,     // what: an expectation of the test
    logged,    // what: a warning or, with flag, an error; or body: a guess
    database,  // what: one that was created on the scratch server `target`
    trouble,   // what: why the trial cannot go on
    end,       // flag: it has come to rest
  };
  Kind kind = Kind::end;
  int64_t place = -1;
  int64_t number = -1;
  std::string what = {};
  std::string target = {};
  std::string body = {};
  std::string key = {};
  std::vector<std::string> ids = {};
  bool flag = false;
  bool of_duplicate = false;  // of a send or write: an inbox has known the message
  Value data = {};
  milliseconds at{0};     // virtual time, over all processes of the trial
  std::string call = {};  // the key of the saga's call that it belongs to
  bool lasts = true;      // of a send: its target keeps it
  Value detail = {};      // of a send while probing: its request_of()
};

// How a call can fail beyond a refused connection.
enum class Failing : uint8_t { no_further, timeout, timeout_or_status };

inline constexpr std::string_view kCompensation = "compensation";  // a Place::branch

// A StepPlace, for the process that judges.
struct Place {
  std::string route, name, label, endpoint, file;
  int64_t line = 0;
  int64_t parent = -1;
  std::vector<std::string> calls = {};  // the routes that get what it sends
  std::string branch = {}, store_option = {};
  StepRole role = StepRole::other;
  bool is_route = false, is_send = false, opens_unit = false, is_inbox = false;
  bool uncompensated = false;
  bool is_countable = false;  // among the steps that a proof can reach
  // Of a route:
  bool forgets = false, has_caller = false, takes_keys = false, has_keys = false;
  bool is_called = false;  // it runs in the delivery of its caller
  bool sender_sets_id = false;
  // Of a route or a send, from its CureHints:
  std::string id_option = {}, message_id = {};
  std::vector<std::string> risky_options = {};

  Value to_value() const;
  static Place of(const Value& value);
  std::string where() const { return file + ":" + std::to_string(line); }
};

// Empty if there is no such file.
std::vector<Event> read_journal(const std::string& path);

class Journal {
 public:
  explicit Journal(const std::string& path);
  ~Journal();
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;
  // The event is in the file when this returns; else the process ends.
  void append(const Event& event) const;

 private:
  int file_;
};

Value texts_value(const std::vector<std::string>& texts);  // made valid UTF-8

}  // namespace drom::prove
