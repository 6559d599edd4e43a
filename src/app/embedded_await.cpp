// Embedded::async_send(). The caller's Asio context can end before the answer comes.
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <list>

#include "drom/embedded.hpp"

namespace drom {
namespace {

namespace asio = boost::asio;

// Owns the waiting coroutines of one context, and destroys them with it, as Asio's own operations do.
class AwaitedSends final : public asio::execution_context::service {
 public:
  using Resume = std::function<void(Exchange)>;
  static inline asio::execution_context::id id;
  explicit AwaitedSends(asio::execution_context& owner) : service(owner) {}

  // The result can outlive the context.
  Resume add(Resume resume) {
    const std::lock_guard lock(state_->mutex);
    return [state = state_,
            at = state_->waiting.insert(state_->waiting.end(), std::move(resume))](Exchange ended) {
      const std::lock_guard answering(state->mutex);
      if (state->ended) return;
      (*at)(std::move(ended));
      state->waiting.erase(at);
    };
  }

 private:
  struct State {
    std::mutex mutex;
    std::list<Resume> waiting;
    bool ended = false;
  };
  void shutdown() override {
    std::list<Resume> dropped;
    const std::lock_guard lock(state_->mutex);
    state_->ended = true;
    dropped.swap(state_->waiting);
  }

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace

async<Exchange> Embedded::async_send(std::string uri, Input input) {
  auto begin = [&](auto handler) {
    const asio::any_io_executor work =
        asio::prefer(handler.get_executor(), asio::execution::outstanding_work_t::tracked);
    auto resume =
        [work, waiter = std::make_shared<decltype(handler)>(std::move(handler))](Exchange ended) {
          asio::post(work, [own = std::move(*waiter), answer = std::move(ended)]() mutable {
            own(std::move(answer));
          });
        };
    auto& awaited = asio::use_service<AwaitedSends>(asio::query(work, asio::execution::context));
    send(std::move(uri), std::move(input), awaited.add(std::move(resume)));
  };
  co_return co_await asio::async_initiate<const asio::use_awaitable_t<>, void(Exchange)>(
      begin, asio::use_awaitable);
}

}  // namespace drom
