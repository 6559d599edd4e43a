// replay FOLDER [MUTANTS]: stands in for libFuzzer in ordinary builds. It runs every seed of the
// folder, then MUTANTS changed seeds, for a minute of CPU time at most. The sequence is the same in
// every run. An input that crashes is written to `crash-input`. Finding no seed is a failure.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <string>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

constexpr size_t kSizeMax = 8192;
std::vector<uint8_t> current;

void keep_input(int signal) {
  const int file = open("crash-input", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  [[maybe_unused]] const ssize_t written = write(file, current.data(), current.size());
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void run(const std::string& input) {
  current = std::vector<uint8_t>(input.begin(), input.end());  // of exact size, for the sanitizers
  LLVMFuzzerTestOneInput(current.data(), current.size());
}

void mutate(std::string& input, const std::string& other, std::mt19937_64& dice) {
  const size_t at = dice() % (input.size() + 1);
  const size_t length = 1 + dice() % 12;
  switch (dice() % 7) {
    case 0: input.erase(at, length); break;
    case 1: input.replace(at, 1, 1, static_cast<char>(dice())); break;
    case 2: input.insert(at, other, dice() % (other.size() + 1), length); break;
    case 3: input.replace(at, 1, other, dice() % (other.size() + 1), 1); break;
    case 4: input.insert(at, std::to_string(dice() >> (length * 5 - 5))); break;
    case 5: input.resize(at); break;
    default:
      for (size_t times = dice() % 40; times > 0; --times)
        input.insert(at, input.substr(at, length));
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) return 2;
  for (const int signal : {SIGABRT, SIGSEGV, SIGILL, SIGTRAP, SIGFPE, SIGTERM})
    std::signal(signal, keep_input);
  std::vector<std::string> seeds;
  for (const auto& entry : std::filesystem::directory_iterator(argv[1])) {
    std::ifstream file(entry.path(), std::ios::binary);
    run(seeds.emplace_back(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()));
  }
  if (seeds.empty()) return 1;
  std::ranges::sort(seeds);
  std::mt19937_64 dice(1);
  const size_t wanted = argc > 2 ? std::stoul(argv[2]) : 0;
  size_t mutants = 0;
  for (; mutants < wanted && std::clock() < 60 * CLOCKS_PER_SEC; ++mutants) {
    std::string input = seeds[dice() % seeds.size()];
    for (size_t times = 1 + dice() % 3; times > 0; --times)
      mutate(input, seeds[dice() % seeds.size()], dice);
    run(input.substr(0, kSizeMax));
  }
  std::printf("%zu seeds, %zu mutants\n", seeds.size(), mutants);
  return 0;
}
