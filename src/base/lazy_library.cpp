#include "base/lazy_library.hpp"

#include <dlfcn.h>
#include <link.h>
#include <sysexits.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <vector>

namespace drom {
namespace {

std::string cure(const LazyLibrary& library) {
  if (!*library.package)
    return "install or upgrade the package that has it, or add its folder to LD_LIBRARY_PATH";
  return std::string("run `sudo apt install ") + library.package +
         "`, or add the library's folder to LD_LIBRARY_PATH";
}

// The libraries that the program, or the shared library that contains this one, names in its link line.
std::vector<void*> linked_libraries() {
  const ElfW(Dyn)* const first = _DYNAMIC;
  const char* names = nullptr;
  for (const auto* entry = first; entry->d_tag != DT_NULL; ++entry)
    if (entry->d_tag == DT_STRTAB) names = std::bit_cast<const char*>(entry->d_un.d_ptr);
  std::vector<void*> out;
  for (const auto* entry = first; entry->d_tag != DT_NULL; ++entry)
    if (entry->d_tag == DT_NEEDED)
      out.push_back(dlopen(names + entry->d_un.d_val, RTLD_LAZY | RTLD_NOLOAD));
  return out;
}

// The file that would have got calls of these functions without the trampolines; null if there is none.
// Any that is loaded counts for a function without a version, since it would get the library's own calls.
const char* own_copy_of(const LazyLibrary& library) {
  const std::vector<void*> linked = linked_libraries();
  for (const LazyFunction& function : library.functions) {
    Dl_info found{};
    void* owner = nullptr;
    void* const address = dlsym(RTLD_DEFAULT, function.name);
    if (address && dladdr1(address, &found, &owner, RTLD_DL_LINKMAP) != 0 &&
        (!*function.version || std::ranges::count(linked, owner) > 0))
      return found.dli_fname;
  }
  return nullptr;
}

[[noreturn]] void call_missing_function() {
  std::fputs("error: the program's copy of a client library lacks a function that is called\n",
             stderr);
  std::_Exit(EX_UNAVAILABLE);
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
  std::atomic<void*>* next = library.addresses;
  // Two copies cannot share handles, so what the program's own copy lacks stays missing.
  if (own_copy_of(library)) {
    for (const LazyFunction& function : library.functions) {
      void* const address = dlsym(RTLD_DEFAULT, function.name);
      (next++)->store(address ? address : reinterpret_cast<void*>(call_missing_function));
    }
    return {};
  }
  void* const handle = dlopen(library.file, RTLD_NOW | RTLD_GLOBAL);
  if (!handle) return failure();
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
    // A program that defines a few of the functions has wrappers, and no copy.
    const std::span probes(library->probes, library->functions.size());
    const bool has_static =
        2 * std::ranges::count_if(probes, &LazyProbe::is_replaced) > std::ssize(probes);
    if (Result<void> loaded = has_static ? Result<void>() : load(*library, part); !loaded)
      return loaded;
    for (size_t i = 0; i < library->functions.size(); ++i)
      if (has_static ? !probes[i].is_replaced()
                     : library->addresses[i] == reinterpret_cast<void*>(call_missing_function))
        return Error(ErrorKind::config,
                     std::string(part) + " needs " + library->functions[i].name + ", which " +
                         (has_static ? "a static library" : own_copy_of(*library)) + " lacks",
                     std::string("the program links that in place of ") + library->file +
                         "; link a later version of it");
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
