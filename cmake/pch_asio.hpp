// Precompiled for the layers that wait: the common parts of Asio and the plugin interfaces.
#include "pch_std.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "drom/spi/build_context.hpp"
#include "drom/sql/database.hpp"

// Never called. These functions make the compiler instantiate the templates that most files use
// here, once.
namespace drom::precompiled {

template <class T>
async<T> pass_on(async<T> work) {
  co_return co_await std::move(work);
}

inline void instantiate(boost::asio::io_context& io) {
  boost::asio::co_spawn(io, pass_on(async<>()), boost::asio::detached);
  static_cast<void>(pass_on(async<bool>()));
  static_cast<void>(pass_on(async<Result<void>>()));
  static_cast<void>(pass_on(async<Result<sql::Rows>>()));
}

template <class T>
void copy_and_move(std::vector<T>& items) {
  std::vector<T> copy = items;
  copy.push_back(items.front());
  copy.push_back(std::move(items.front()));
  copy = {items.front()};
  items = copy;
  items = std::move(copy);
}

inline void instantiate(ConfigSpec& spec, StepSpec& step, std::vector<std::string>& texts,
                        std::vector<Value>& values, Batch& batch) {
  copy_and_move(spec.options);
  copy_and_move(spec.clauses);
  copy_and_move(step.options);
  copy_and_move(step.steps);
  copy_and_move(texts);
  copy_and_move(values);
  batch.push_back(Exchange());
}

}  // namespace drom::precompiled
