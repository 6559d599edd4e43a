// Services for step, endpoint and bean factories while a plan is built. Implemented by the engine.
// Load time, event loop thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

#include "drom/config/config.hpp"
#include "drom/spi/registry.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

// Placeholders and expressions are not expanded in text that comes from a message.
enum class UriAuthor : uint8_t { program, message };

struct DynamicTarget {
  std::unique_ptr<Endpoint> endpoint;  // null: a route's existing endpoint is used
  std::unique_ptr<Producer> producer;  // not yet open; null: use `known`
  Producer* known = nullptr;           // opened and closed by the engine
  std::string uri;                     // without secrets
};

// The services of the event loop thread. They live as long as the engine, so run-time objects can
// keep a copy.
struct Shard {
  boost::asio::io_context& io;
  Clock& clock;
  Log& log;
  Rng& rng;
  const EvalEnv& env;
};

// Makes the parts that a step or an endpoint is built from.
class PartFactory {
 public:
  virtual ~PartFactory() = default;

  // Child steps of an EIP, in a pipeline that uses the error policy of the scope it runs in.
  virtual std::unique_ptr<Pipeline> build_pipeline(const std::vector<StepSpec>& steps) = 0;

  // The endpoint of a URI, made once per distinct URI; owned by the engine. Null: reported.
  virtual Endpoint* endpoint(const std::string& uri, const std::vector<OptionText>& parameters,
                             const Location& where) = 0;
  // The producer of a URI, opened and closed by the engine with the routes. Null: reported.
  virtual Producer* producer(const std::string& uri, const std::vector<OptionText>& parameters,
                             const Location& where) = 0;
  // Resolves a URI computed at run time. ProducerCache opens, caches and closes the result.
  virtual Result<DynamicTarget> dynamic_target(const std::string& uri, UriAuthor author) = 0;

  // Steps built until end_unit() join the enclosing transaction, use a new one, or use none. Two
  // data sources in one transaction are a load-time error.
  enum class Unit : uint8_t { join, own, none };
  virtual void begin_unit(Unit) {}
  virtual void end_unit() {}
  // build_pipeline() between begin_unit() and end_unit().
  std::unique_ptr<Pipeline> pipeline(const std::vector<StepSpec>& steps, Unit unit) {
    begin_unit(unit);
    std::unique_ptr<Pipeline> out = build_pipeline(steps);
    end_unit();
    return out;
  }
};

// Objects and work that are tied to the life of the engine.
class Lifetime {
 public:
  virtual ~Lifetime() = default;

  // An object shared by all endpoints of this engine, made on first use: the one HTTP server, the
  // table of direct channels. Destroyed with the engine, in reverse order of creation.
  template <class T>
  T& shared(const std::function<std::shared_ptr<T>()>& make) {
    std::shared_ptr<void>& slot = shared_slot(std::type_index(typeid(T)));
    if (!slot) slot = make();
    return *static_cast<T*>(slot.get());
  }

  // Adds a helper route, built after the user's routes. A user route with the same source replaces
  // it.
  virtual void add_route(RouteSpec route) = 0;

  // Hooks that run at the end of startup and at the beginning of shutdown, e.g. for a server that
  // must listen only when all its routes are ready. `name` appears in error messages.
  virtual void on_start(std::string name, std::function<async<Result<void>>()> work) = 0;
  virtual void on_stop(std::string name, std::function<async<>()> work) = 0;

 protected:
  virtual std::shared_ptr<void>& shared_slot(std::type_index type) = 0;
};

// Code that needs only one part takes that part. An endpoint can keep its context: route_id() and
// in_unit() then describe the place that asks it for a consumer or a producer.
class BuildContext : public PartFactory, public Lifetime {
 public:
  Shard shard() { return {io(), clock(), log(), rng(), env()}; }
  PartFactory& parts() { return *this; }
  Lifetime& lifetime() { return *this; }

  virtual Registry& registry() = 0;
  virtual const PropertySource& properties() const = 0;
  virtual Diagnostics& diagnostics() = 0;
  virtual Clock& clock() = 0;
  virtual Log& log() = 0;
  virtual Rng& rng() = 0;
  virtual const EvalEnv& env() const = 0;
  virtual boost::asio::io_context& io() = 0;      // the event loop
  virtual std::string_view route_id() const = 0;  // the route being built; "" for beans

  // True if the step being built is inside a transaction.
  virtual bool in_unit() const { return false; }
  // A step at `where` takes part in the transaction with this data source.
  virtual void joins(const std::string& data_source, const Location& where) {
    static_cast<void>(data_source);
    static_cast<void>(where);
  }

  // False: the routes are only checked (`drom validate`), maybe on a machine without the files and
  // libraries that the options name.
  virtual bool will_start() const { return true; }
};

}  // namespace drom
