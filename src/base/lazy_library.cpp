#include "base/lazy_library.hpp"

#include <dlfcn.h>
#include <sysexits.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>

namespace drom {
namespace {

std::string cure(const LazyLibrary& library) {
  if (!*library.package)
    return "install or upgrade the package that has it, or add its folder to LD_LIBRARY_PATH";
  return std::string("run `sudo apt install ") + library.package +
         "`, or add the library's folder to LD_LIBRARY_PATH";
}

// Needs no lock: threads that race get the same handle and store the same addresses.
Result<void> load(const LazyLibrary& library, std::string_view part) {
  if (library.addresses[library.functions.size() - 1].load()) return {};
  const auto failure = [&] {
    const char* const reason = dlerror();
    return Error(ErrorKind::config,
                 std::string(part) + " needs the library " + library.file +
                     ", which cannot be loaded: " + (reason ? reason : "a function is missing"),
                 cure(library));
  };
  void* const handle = dlopen(library.file, RTLD_NOW | RTLD_GLOBAL);
  if (!handle) return failure();
  std::atomic<void*>* next = library.addresses;
  for (const auto& [name, version] : library.functions) {
    void* const address = *version ? dlvsym(handle, name, version) : dlsym(handle, name);
    if (!address) return failure();
    (next++)->store(address);
  }
  return {};
}

}  // namespace

// The generated source of a program replaces this one.
[[gnu::weak]] std::span<const LazyLibrary* const> lazy_libraries() { return {}; }

Result<void> load_libraries(std::string_view part) {
  for (const LazyLibrary* library : lazy_libraries()) {
    if (std::ranges::find(library->parts, part) == library->parts.end()) continue;
    if (library->probe->linked != library->probe->trampoline) continue;
    if (Result<void> loaded = load(*library, part); !loaded) return loaded;
  }
  return {};
}

// Called by a trampoline whose address is still null (cmake/lazy_libraries.cpp.in).
extern "C" void drom_load_or_exit(const LazyLibrary& library) noexcept {
  const int saved_errno = errno;
  if (const Result<void> loaded = load(library, library.parts.front()); !loaded) {
    const Error& error = loaded.error();
    std::fprintf(stderr, "error: %s\nhint: %s\n", error.what.c_str(), error.hint.c_str());
    std::_Exit(EX_UNAVAILABLE);
  }
  errno = saved_errno;
}

}  // namespace drom
