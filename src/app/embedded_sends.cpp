#include "app/embedded_sends.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/thrown.hpp"
#include "engine/inside.hpp"
#include "expr/own_code.hpp"
#include "rt/worker_pool.hpp"
#include "spi/background_work.hpp"
#include "spi/sent_event.hpp"

namespace drom {
namespace {

bool& is_answering() {
  thread_local bool answering = false;
  return answering;
}

// Without the parts that belong to an event loop, such as a transaction.
Exchange for_other_thread(Exchange exchange) {
  Exchange out(std::move(exchange.message), exchange.pattern);
  out.properties = std::move(exchange.properties);
  out.variables = std::move(exchange.variables);
  out.key = std::move(exchange.key);
  out.handled = exchange.handled;
  out.caught = std::move(exchange.caught);
  if (exchange.error) out.fail(std::move(*exchange.error));
  for (Error* const error : {out.error.get(), out.caught.get()})
    if (error) error->destination = nullptr;
  return out;
}

Exchange failed_with(Exchange exchange, Error error) {
  exchange.fail(std::move(error));
  return exchange;
}

}  // namespace

void EmbeddedSends::enter(Phase phase) {
  const std::lock_guard lock(mutex_);
  phase_ = std::max(phase_, phase);
}

void EmbeddedSends::add(std::string uri, Exchange exchange, Embedded::Done done) {
  exchange.error.reset();  // a refused one can be sent again
  exchange = for_other_thread(std::move(exchange));
  const bool of_route = thread_role() != ThreadRole::foreign && !is_answering();
  std::unique_lock lock(mutex_);
  if (phase_ == Phase::unstarted && !of_route) {
    exchange.fail(
        Error(ErrorKind::not_connected, "the engine has not started", "call start() first"));
  } else if (phase_ > (of_route ? Phase::draining : Phase::open)) {
    exchange.fail(EngineInside::refusal());
  } else if (sends_.size() >= most_ && !of_route) {
    exchange.fail(Error(ErrorKind::transient,
                        std::to_string(most_) +
                            " sends have not ended yet, so the engine has not taken the message",
                        "send it again later, or raise sends_max"));
  } else {
    LineName line(std::move(uri), exchange.key);
    const auto send = sends_.insert(
        sends_.end(), {std::move(line), std::move(exchange), std::move(done), of_route});
    return boost::asio::post(engine_.io(), [this, send] { arrive(send); });
  }
  lock.unlock();
  answer(done, std::move(exchange));
}

void EmbeddedSends::arrive(At send) {
  const EngineInside inside{engine_};
  if (send->of_route ? inside.has_drained() : inside.is_stopping())
    return end(send, failed_with(std::move(send->exchange), EngineInside::refusal()));
  // A route would send the header on with other bodies.
  if (const Value* const type = type_of_sent_event(send->exchange))
    if (const ComponentInfo* const target = engine_.registry().component_of(send->line.first);
        target && !target->calls_route && !target->queues)
      send->exchange.message.headers.set("eventType", *type);
  BackgroundWork& background = BackgroundWork::of(engine_.context());
  ++background.exchanges;
  if (!send->line.second.empty())
    if (const auto [line, is_first] = behind_.try_emplace(send->line); !is_first) {
      if (send->of_route && !std::exchange(warned_of_line_, true))
        engine_.log().warn("send",
                           "a send from a route waits behind one with the same URI and key; if "
                           "that one awaits it, neither ends (give it another Exchange::key)");
      return line->second.push_back(send);
    }
  background.tasks.spawn("send", work_off(send));
}

async<> EmbeddedSends::work_off(At first) {
  const EngineInside inside{engine_};
  const auto line = behind_.find(first->line);
  for (auto send = first; !inside.has_drained(); line->second.pop_front()) {
    send->begun = true;
    Exchange ended = co_await inside.deliver(send->line.first, send->exchange.copy());
    --BackgroundWork::of(engine_.context()).exchanges;
    end(send, std::move(ended));
    if (line == behind_.end() || line->second.empty()) break;
    send = line->second.front();
  }
  if (line != behind_.end()) behind_.erase(line);
}

void EmbeddedSends::end(At send, Exchange ended) {
  const Embedded::Done done = std::move(send->done);
  {
    const std::lock_guard lock(mutex_);
    sends_.erase(send);
  }
  ended.message.stream = nullptr;  // only a failed exchange still has one
  const OwnCode::Call call({engine_.context().env(), "send", "callback"});
  answer(done, for_other_thread(std::move(ended)));
}

void EmbeddedSends::answer(const Embedded::Done& done, Exchange ended) {
  const bool before = std::exchange(is_answering(), true);
  try {
    if (done)
      done(std::move(ended));
    else if (ended.failed())
      engine_.log().error("send", ended.error->message());
  } catch (...) {
    engine_.log().error("send", "the callback has failed: " + caught_error("it threw").message());
  }
  is_answering() = before;
}

void EmbeddedSends::close() {
  enter(Phase::closed);
  const Error cut(
      ErrorKind::timeout,
      "the engine has stopped in the middle of the message, so some of its steps can have taken effect",
      "raise shutdown_timeout");
  while (!sends_.empty()) {
    Send& send = sends_.front();
    end(sends_.begin(),
        failed_with(std::move(send.exchange), send.begun ? cut : EngineInside::refusal()));
  }
}

}  // namespace drom
