// A call that a route serves: its requests become exchanges, one at a time, and their results become
// replies. The next request is read when the replies have left. Event loop thread only.
#pragma once

#include <deque>

#include "connectors/grpc/mapping.hpp"
#include "rt/outside.hpp"
#include "rt/wait_list.hpp"
#include "spi/attachments/recall.hpp"

namespace drom::grpc {

class ServedCall;

// What the calls of one route share.
struct Intake {
  Options options;
  Log& log;
  Outside& outside;
  std::unique_ptr<Alarm> arrived;
  std::deque<std::shared_ptr<ServedCall>> ready = {};
  size_t bytes = 0;  // of the requests that are no exchanges yet
  bool open = false;
};

// A lasting attachment of exchanges whose route controls the replies.
struct Caller {
  std::weak_ptr<ServedCall> call;
};

class ServedCall : public std::enable_shared_from_this<ServedCall> {
 public:
  ServedCall(Intake& intake, std::shared_ptr<Call> call, const protobuf::Method& method)
      : intake_(intake), call_(std::move(call)), method_(method) {}

  // Reads on, and joins Intake::ready when there is something for the route.
  void advance();
  // For a call from Intake::ready. nullopt: it has ended instead.
  std::optional<Exchange> begin_exchange();
  void settle(const Receipt& receipt);
  // Sends the event of a route that controls the replies, and waits until it has left.
  async<Result<void>> emit(const Message& message, Clock& clock);
  // `upstream` is closed when this call ends, or cancelled if this call fails.
  void tie(const std::shared_ptr<Call>& upstream);

 private:
  void take_request();
  void end_of_requests();
  void wind_up();
  void enqueue(Event event);
  Encoded release_requests();
  void answer(const Message& message);
  Result<void> write(const Message& message);
  void complete();

  Intake& intake_;
  std::shared_ptr<Call> call_;
  const protobuf::Method& method_;
  Encoded requests_;
  size_t bytes_ = 0;
  Event event_ = Event::next;
  std::optional<Counted> busy_;  // while it is ready or its exchange runs
  std::shared_ptr<Recall> recall_;
  std::optional<Message> last_;  // the single reply to a stream
  std::optional<WaitList> progress_;
  std::vector<std::weak_ptr<Call>> tied_;
  bool begun_ = false;     // the route has seen a request
  bool all_read_ = false;  // no further exchange follows
};

}  // namespace drom::grpc
