// A data source whose sessions block: a pool of them, each on its own worker thread (lane). Hints
// reach this process only. Event loop thread only.
#pragma once

#include "sql/blocking/lane_core.hpp"

namespace drom::sql {

class LaneDriver : public PooledDriver<LaneCore> {
 public:
  // `clock` only times waits for hints. Waits for the server or a session use real time, because
  // they wait for real I/O. All references outlive the database.
  LaneDriver(Dialect dialect, LaneOptions options, boost::asio::io_context& io, Clock& clock,
             Log& log)
      : PooledDriver(std::make_shared<LaneCore>(std::move(options), io, clock, log)),
        dialect_(dialect) {}

  Dialect dialect() const final { return dialect_; }
  async<Result<void>> script(std::string text) override;

 private:
  async<Result<Rows>> send_one(Caller caller, Command command, Cancellation* cancellation) final;
  async<Result<std::vector<Rows>>> send_all(Caller caller, std::vector<Command> commands,
                                            Cancellation* cancellation) final;
  Result<std::unique_ptr<Transaction>> make_transaction(Caller caller, Isolation level) final;
  async<Result<void>> first_session() final;

  Dialect dialect_;
};

}  // namespace drom::sql
