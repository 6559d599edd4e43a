// A program that stays running, and answers each line of its input with a line. Event loop thread.
#pragma once

#include "connectors/exec/child.hpp"
#include "rt/fd_watcher.hpp"

namespace drom::exec {

class Worker {
 public:
  // `command` and `clock`, a real one, outlive the worker.
  Worker(const Command& command, boost::asio::io_context& io, Clock& clock)
      : command_(command), clock_(clock), readable_(io), writable_(io) {}

  // Errors: those of Child::start().
  Result<void> start();
  // Its output up to a line feed, or beyond. The error output goes to the log. After an error the worker
  // is of no more use: timeout, rejected (too much output), transient (it has ended).
  async<Result<std::string>> ask(std::string_view line, Scope& scope);
  // The end of its error output during the last ask().
  const std::string& complaint() const { return complaint_; }
  // True if it has answered before, and has ended without reading any of the last line.
  bool has_retired() const { return retired_; }
  // Ends its input, which asks it to exit.
  void dismiss();
  bool runs();

 private:
  void pass_on_complaint(Scope& scope);
  Error end_error(const siginfo_t& status, size_t written);

  const Command& command_;
  Clock& clock_;
  Pipe in_;
  Child child_;
  FdWatcher readable_, writable_;  // end before their pipes
  std::string complaint_;
  bool answered_ = false, retired_ = false;
};

}  // namespace drom::exec
