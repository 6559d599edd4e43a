// Where one event loop is inside the C++ functions of the program. The loop writes it, and the thread of
// rt/loop_watch.hpp reads it.
#pragma once

#include <list>
#include <mutex>

#include "drom/expr/expression.hpp"

namespace drom {

struct EvalEnv::OwnCode : std::enable_shared_from_this<OwnCode> {
  struct At {
    std::string_view route, step;
    bool can_block = true;
  };

  // Lives during the call of a plain function.
  class Call {
   public:
    explicit Call(const EvalScope& scope) : code_(scope.env.own_code()) {
      if (code_) outer_ = code_->enter(At{scope.route, scope.step});
    }
    ~Call() {
      if (code_) code_->enter(outer_);
    }
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

   private:
    OwnCode* code_;
    std::optional<At> outer_;
  };

  // Lives from the start of a coroutine to its end, which can be after that of the engine.
  class Coroutine {
   public:
    Coroutine(const EvalScope& scope, bool can_block) {
      if (!scope.env.own_code()) return;
      code_ = scope.env.own_code()->shared_from_this();
      const std::unique_lock lock = code_->change();
      at_ =
          code_->coroutines.insert(code_->coroutines.begin(), {scope.route, scope.step, can_block});
    }
    ~Coroutine() {
      if (!code_) return;
      const std::unique_lock lock = code_->change();
      code_->coroutines.erase(at_);
    }
    Coroutine(const Coroutine&) = delete;
    Coroutine& operator=(const Coroutine&) = delete;

   private:
    std::shared_ptr<OwnCode> code_;
    std::list<At>::iterator at_;
  };

  // Event loop thread only.
  bool runs() const { return call || !coroutines.empty(); }
  std::unique_lock<std::mutex> change() {
    if (on_first_use) std::exchange(on_first_use, nullptr)();
    std::unique_lock lock(mutex);
    ++changes;
    return lock;
  }
  std::optional<At> enter(const std::optional<At>& next) {
    const std::unique_lock lock = change();
    return std::exchange(call, next);
  }
  std::function<void()> on_first_use;

  std::mutex mutex;      // guards the following
  uint64_t changes = 0;  // it stands still while the loop does
  std::optional<At> call;
  std::list<At> coroutines;  // the newest first
};
using OwnCode = EvalEnv::OwnCode;

}  // namespace drom
