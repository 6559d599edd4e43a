// Threads make the first call of a lazy library at once, without load_libraries(). Prints how many
// got the right result.
#include <atomic>
#include <cstdio>
#include <latch>
#include <thread>
#include <vector>

extern "C" unsigned long join_digits(int count, ...);

int main() {
  constexpr int kThreads = 16;
  std::latch start(kThreads);
  std::atomic<int> right = 0;
  std::vector<std::jthread> threads(kThreads);
  for (std::jthread& thread : threads)
    thread = std::jthread([&] {
      start.arrive_and_wait();
      right += join_digits(9, 1, 9., 2, 8., 3, 7., 4, 6., 5, 5., 6, 4., 7, 3., 8, 2., 9, 1.) ==
               192837465564738291;
    });
  threads.clear();
  std::printf("%d", right.load());
}
