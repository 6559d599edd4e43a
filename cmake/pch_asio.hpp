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

namespace drom::precompiled {

template <class T>
async<T> pass_on(async<T> work) {
  co_return co_await std::move(work);
}

template <class... T>
async<> await_all(async<T>... work) {
  (static_cast<void>(co_await pass_on(std::move(work))), ...);
}

inline void instantiate(boost::asio::io_context& io) {
  boost::asio::co_spawn(
      io,
      await_all<void, bool, Result<void>, Result<bool>, Result<std::string>, Result<sql::Rows>,
                Result<std::vector<sql::Rows>>, Result<Batch>>({}, {}, {}, {}, {}, {}, {}, {}),
      boost::asio::detached);
}

inline void instantiate(StepSpec& step, RouteSpec& route, ContextSpec& context, Batch& batch,
                        std::vector<Receipt>& receipts, std::vector<sql::Command>& commands,
                        std::vector<sql::Rows>& rows) {
  use_all(step.options, step.steps, route, context, batch, receipts, commands, rows);
}

inline void instantiate(ComponentInfo& component, StepInfo& step, FormatInfo& format,
                        BeanInfo& bean) {
  use_all(component, step, format, bean);
  const Registry registry;
  const Diagnostics diagnostics;
}

inline void instantiate(
    std::map<std::pair<std::type_index, std::string>, std::shared_ptr<void>>& map) {
  map[{typeid(int), ""}] = map.find({typeid(int), ""})->second;
}

template <class T>
void use_made(Result<std::unique_ptr<T>>& made) {
  use_all(made, *made);
}

inline void instantiate(Result<std::unique_ptr<Endpoint>>& endpoint,
                        Result<std::unique_ptr<Producer>>& producer,
                        Result<std::unique_ptr<Consumer>>& consumer, std::unique_ptr<Alarm>& alarm,
                        std::unique_ptr<Pipeline>& pipeline) {
  use_made(endpoint);
  use_made(producer);
  use_made(consumer);
  use_all(alarm, pipeline);
}

}  // namespace drom::precompiled
