// Which transactions of an exchange are open while it does other work. A connection pool needs this
// to tell a caller that already holds a connection from one that does not. Event loop thread only.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include "model/attachment.hpp"

namespace drom {

// An attachment: the unit of work that waits for the block that the exchange is in.
struct SuspendedUnit {
  const UnitOfWork* unit;  // null after the block, which a late branch can outlive
  std::shared_ptr<const SuspendedUnit> outer;
};

// Records the exchange's unit, if it has one, as suspended.
class Suspension {
 public:
  explicit Suspension(Exchange& exchange) : exchange_(exchange) {
    if (!exchange.unit) return;
    record_ = std::make_shared<SuspendedUnit>(exchange.unit, attached<SuspendedUnit>(exchange));
    attach(exchange, record_);
  }
  ~Suspension() {
    if (!record_) return;
    record_->unit = nullptr;
    if (attached<SuspendedUnit>(exchange_) == record_) detach<SuspendedUnit>(exchange_);
  }
  Suspension(const Suspension&) = delete;
  Suspension& operator=(const Suspension&) = delete;

 private:
  Exchange& exchange_;
  std::shared_ptr<SuspendedUnit> record_;
};

// What a block and the data source of its unit tell each other. It outlives the unit.
struct UnitPlan {
  bool only_sql = false;  // its steps wait for nothing else, so it can share a commit
  // The step after which only the commit follows; empty: none.
  std::string_view last_step = {};
  uint16_t depth = 0;  // of the exchange in the block itself

  bool last_failed = false;  // the error of the commit is that of the last step
  // The block calls it after the commit: the rest of the last step's work.
  std::function<void(Exchange&)> finish = nullptr;
  // Set by a rollback if rows that the unit may have read have not become durable. The exchange
  // must fail with it, whatever it has concluded from them.
  std::optional<Error> withdrawn = {};
};

// The open units of `transacted` blocks, for stores that are given a unit without its exchange. One
// instance per io_context.
class RouteUnits final : public boost::asio::execution_context::service {
 public:
  struct Open {
    std::shared_ptr<const SuspendedUnit> outer;
    UnitPlan* plan;
  };
  // Lists the exchange's unit for its own lifetime.
  class Entry {
   public:
    Entry(RouteUnits& units, const Exchange& exchange, UnitPlan& plan)
        : units_(units), unit_(exchange.unit) {
      units.open_.emplace(unit_, Open{attached<SuspendedUnit>(exchange), &plan});
    }
    ~Entry() { units_.open_.erase(unit_); }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    RouteUnits& units_;
    const UnitOfWork* unit_;
  };

  static inline boost::asio::execution_context::id id;
  static RouteUnits& of(boost::asio::execution_context& shard) {
    return boost::asio::use_service<RouteUnits>(shard);
  }
  explicit RouteUnits(boost::asio::execution_context& owner) : service(owner) {}

  // Null for a unit that a store has opened for itself.
  const Open* find(const UnitOfWork* unit) const {
    const auto found = open_.find(unit);
    return found == open_.end() ? nullptr : &found->second;
  }

 private:
  void shutdown() override {}

  std::unordered_map<const UnitOfWork*, Open> open_;
};

}  // namespace drom
