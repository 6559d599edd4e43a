#include "rt/names.hpp"

#include <boost/asio/post.hpp>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "rt/wait_list.hpp"

namespace drom {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr size_t kThreadsMax = 100;
constexpr milliseconds kThreadWait{20};

Result<Endpoints> ask_system(const std::string& host) {
  asio::io_context io;
  tcp::resolver resolver(io);
  boost::system::error_code ec;
  const tcp::resolver::results_type results = resolver.resolve(host, "", ec);
  if (ec)
    return Error(ErrorKind::not_connected,
                 "cannot resolve the name '" + host + "': " + ec.message());
  Endpoints out;
  for (const auto& result : results) out.push_back(result.endpoint());
  return out;
}

}  // namespace

struct Names::Question {
  WaitList waiting;
  std::optional<Result<Endpoints>> answer;
};

// Passes results back from a lookup thread, which can outlive the event loop.
struct Names::Link {
  std::mutex mutex;
  Names* names;  // null after destruction
};

Names::Names(asio::execution_context& io) : service(io), ask(ask_system), link_(new Link) {
  link_->names = this;
}

Names::~Names() = default;

void Names::shutdown() {
  const std::lock_guard lock(link_->mutex);
  link_->names = nullptr;
}

async<Result<Endpoints>> Names::find(Clock& clock, std::string host, milliseconds timeout) {
  for (; !open_.contains(host) && open_.size() >= kThreadsMax; timeout -= kThreadWait) {
    if (timeout <= kThreadWait)
      co_return Error(ErrorKind::not_connected,
                      "'" + host + "' has to wait: too many names are being resolved");
    co_await clock.sleep(kThreadWait);
  }
  if (!open_.contains(host)) start(host);
  const std::shared_ptr<Question> question = open_.at(host);
  co_await question->waiting.wait(clock, timeout);
  if (question->answer) co_return *question->answer;
  co_return Error(ErrorKind::not_connected, "the name '" + host + "' was not resolved in time");
}

void Names::start(const std::string& host) {
  open_.emplace(host, std::make_shared<Question>());
  std::thread([ask = ask, link = link_, host] {
    Result<Endpoints> found = ask(host);
    const std::lock_guard lock(link->mutex);
    if (!link->names) return;
    auto& io = static_cast<asio::io_context&>(link->names->context());
    asio::post(io, [names = link->names, host, found = std::move(found)] {
      names->answered(host, found);
    });
  }).detach();
}

void Names::answered(const std::string& host, Result<Endpoints> addresses) {
  const auto found = open_.find(host);
  found->second->answer = std::move(addresses);
  found->second->waiting.ring_all();
  open_.erase(found);
}

}  // namespace drom
