// Decides who may use a connection of a data source. All callers share `size` places. When these are
// taken, each kind of caller that must not wait for them has spare places of its own: leases, the
// engine's stores, and each depth of nested transactions. A holder only ever waits for a deeper kind,
// so the pool cannot deadlock. Event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "drom/rt/clock.hpp"
#include "sql/driver.hpp"

namespace drom::sql {

class Pool {
  struct State;

 public:
  // SQLite has one writer and so no spare place; there the kinds differ only in priority.
  enum class Spares : uint8_t { none, allowed };
  enum class Use : uint8_t { statement, transaction };

  Pool(size_t size, Spares spares);
  void resize(size_t size);  // before the first use

  // A waiter whose first trip can be sent before it has a place. The driver derives from it.
  struct Heir {
    // impatient: the holder of the promised place is slow, and can even be waiting for the heir.
    enum class Stage : uint8_t { free, promised, impatient } stage = Stage::free;
  };

  // Passes the place on when destroyed. Can outlive the pool.
  class Permit {
   public:
    Permit() = default;
    Permit(Permit&&) noexcept = default;
    Permit& operator=(Permit&& other) noexcept;
    ~Permit() { release(); }
    explicit operator bool() const { return state_ != nullptr; }
    void release();
    // If the next waiter is an heir, this place goes to it, and it takes no other for a moment.
    std::shared_ptr<Heir> promise();

   private:
    friend class Pool;
    std::shared_ptr<State> state_;
    Use use_ = Use::statement;
    std::optional<size_t> spare_of_;  // the queue whose spare place this is
    std::shared_ptr<Heir> heir_;
  };

  // An empty permit after `timeout` or a cancellation. Does not wait if a place is free.
  async<Permit> enter(const Caller& caller, Use use, Cancellation* cancellation, Clock& clock,
                      milliseconds timeout, std::shared_ptr<Heir> heir = nullptr);
  bool has_waiters() const;
  size_t size() const;
  bool is_taken() const;  // all shared places

 private:
  std::shared_ptr<State> state_;
};

Error no_free_connection(const std::string& data_source, size_t size, milliseconds timeout);

}  // namespace drom::sql
