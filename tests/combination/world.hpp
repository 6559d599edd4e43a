// Everything outside the process in a combination run: the messages of the source, the calls that the
// targets have seen, and the faults. It outlives the engines of a run. Event loop thread only.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "prove/model.hpp"

namespace drom::combination {

inline constexpr size_t kInputs = 6;

// Its body is `item`; a split appends ".x" or the like.
using prove::Input;

struct Call {
  enum class Answer : uint8_t { applied, applied_unconfirmed, refused, unavailable };
  // By which the receiver drops repeats: the message id and the idempotency key, or "".
  using Ids = std::array<std::string, 2>;
  std::string target;
  std::string body;
  std::string site = {};  // the headers site*, which tell several calls for one body apart
  Ids ids = {};
  std::string parameter = {};  // the header tokenId
  Answer answer = Answer::applied;

  bool applied() const { return answer <= Answer::applied_unconfirmed; }
};

// Positions count the calls of the target `out`, or the acknowledgements.
struct Faults {
  std::string bad_item;
  Error outage;
  size_t outage_at = 0, lost_answer_at = 0, lost_acknowledgement_at = 0, restart_at = 0;
  bool kill = false;  // else the restart is orderly

  static Faults of(uint64_t seed);
};

class World {
 public:
  explicit World(Faults faults);

  void add_input();
  // Records the call, and returns the error that its caller gets. `out` suffers all faults and
  // `undo` the outage; other targets always work.
  std::optional<Error> call(Call call);
  void acknowledge(Input& input);
  // The source delivers again what the ended process had.
  void disconnect();
  void note(const std::string& event);

  const Faults faults;
  std::vector<Input> inputs;
  std::vector<Call> calls;
  std::string story;
  std::function<milliseconds()> now;
  std::function<void()> restart;

 private:
  Call::Answer answer(const Call& call);

  size_t out_calls_ = 0;
  size_t acknowledgements_ = 0;
  milliseconds outage_ends_{0};
};

}  // namespace drom::combination
