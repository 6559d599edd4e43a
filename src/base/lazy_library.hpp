// Shared libraries that a program loads on first use (cmake/DromProgram.cmake). A program without
// the trampolines links them as usual and has none of these. Any thread.
#pragma once

#include <atomic>
#include <span>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom {

struct LazyFunction {
  const char* name;
  const char* version;  // empty: the library does not version it
};

// Where a function and its trampoline are, as distances from the first member.
struct LazyProbe {
  bool is_replaced() const { return linked != trampoline; }  // by one that the program contains
  int32_t linked, trampoline;
};

struct LazyLibrary {
  const char* file;
  const char* package;                      // Debian's; empty if the build found none
  std::span<const std::string_view> parts;  // plugins and other parts that use it
  std::span<const LazyFunction> functions;  // at least one
  std::atomic<void*>* addresses;            // one for each function; null until loaded
  const LazyProbe* probes;                  // one for each function
};

std::span<const LazyLibrary* const> lazy_libraries();

// Loads what a plugin, or "postgres", "mysql", "sqlite" or "openssl", needs. The first call of a
// library's function does so too, but on failure it can only print the error and exit with 69.
Result<void> load_libraries(std::string_view part);

}  // namespace drom
