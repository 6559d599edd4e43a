// Gives signals their earlier handlers back.
#pragma once

#include <csignal>

namespace drom {

// When it ends.
class KeptSignal {
 public:
  explicit KeptSignal(int number) : number_(number) { ::sigaction(number, nullptr, &before_); }
  ~KeptSignal() { ::sigaction(number_, &before_, nullptr); }
  KeptSignal(const KeptSignal&) = delete;
  KeptSignal& operator=(const KeptSignal&) = delete;

 private:
  int number_;
  struct sigaction before_ = {};
};

// For the start of a library that ignores SIGPIPE in the whole process. That stays only where the
// library's threads would otherwise die of the signal.
template <class Start>
auto keeping_sigpipe(Start start) {
  sigset_t blocked;
  struct sigaction handling = {};
  ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  ::sigaction(SIGPIPE, nullptr, &handling);
  if (handling.sa_handler == SIG_DFL && !sigismember(&blocked, SIGPIPE)) return start();
  const KeptSignal kept(SIGPIPE);
  return start();
}

}  // namespace drom
