// A library for LD_PRELOAD that appends to the file DROM_TRACE the name of each function that the
// program runs (link_in_start_order.sh). It puts a breakpoint on every function of the symbol
// table, and removes each when it is reached. That needs neither ptrace nor compiler options.
#include <elf.h>
#include <fcntl.h>
#include <link.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <ucontext.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>

namespace {

// resume_at() returns the breakpoint that has raised the signal, and makes the thread go on there.
#if defined(__x86_64__)
using Code = uint8_t;
constexpr Code kBreakpoint = 0xcc;  // int3
Code* resume_at(mcontext_t& thread) { return reinterpret_cast<Code*>(--thread.gregs[REG_RIP]); }
#else
using Code = uint32_t;
constexpr Code kBreakpoint = 0xd4200000;  // brk #0
Code* resume_at(mcontext_t& thread) { return reinterpret_cast<Code*>(thread.pc); }
#endif

struct Function {
  Code* entry;
  Code original;
  char* name;
};

// lint: allow(global) a signal handler has no owner
std::span<Function> functions;  // ordered by entry
int output = -1;                // lint: allow(global) as above

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "the tracer cannot %s\n", what);
  _exit(1);
}

void patch(Code* entry, Code code) {
  *entry = code;
  __builtin___clear_cache(reinterpret_cast<char*>(entry), reinterpret_cast<char*>(entry + 1));
}

// Two threads can reach a breakpoint at once. Both then do the same, and the name is written twice.
void on_breakpoint(int, siginfo_t*, void* context) {
  Code* const entry = resume_at(static_cast<ucontext_t*>(context)->uc_mcontext);
  const auto found = std::ranges::lower_bound(functions, entry, {}, &Function::entry);
  require(found != functions.end() && found->entry == entry, "explain a trap");
  patch(entry, found->original);
  char end = '\n';
  const iovec line[] = {{found->name, std::strlen(found->name)}, {&end, 1}};
  require(writev(output, line, 2) > 0, "write its list");
}

// The loader does not map the symbol table, so it is read from the file.
void find_functions(ElfW(Addr) base) {
  const int file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
  struct stat status{};
  require(file >= 0 && fstat(file, &status) == 0, "open the program");
  void* const mapped =
      mmap(nullptr, static_cast<size_t>(status.st_size), PROT_READ, MAP_PRIVATE, file, 0);
  require(mapped != MAP_FAILED, "read the program");
  char* const bytes = static_cast<char*>(mapped);
  const auto* header = static_cast<ElfW(Ehdr)*>(mapped);
  const std::span sections(reinterpret_cast<ElfW(Shdr)*>(bytes + header->e_shoff), header->e_shnum);
  const auto table = std::ranges::find(sections, ElfW(Word){SHT_SYMTAB}, &ElfW(Shdr)::sh_type);
  require(table != sections.end(), "find symbols in a stripped program");
  const std::span symbols(reinterpret_cast<ElfW(Sym)*>(bytes + table->sh_offset),
                          table->sh_size / sizeof(ElfW(Sym)));
  char* const names = bytes + sections[table->sh_link].sh_offset;

  auto* const all = static_cast<Function*>(std::calloc(symbols.size(), sizeof(Function)));
  require(all != nullptr, "get memory");
  size_t count = 0;
  for (const auto& symbol : symbols) {
    if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_shndx == SHN_UNDEF) continue;
    auto* const entry = reinterpret_cast<Code*>(base + symbol.st_value);
    all[count++] = {entry, *entry, names + symbol.st_name};
  }
  functions = {all, count};
  std::ranges::sort(functions, {}, &Function::entry);
}

// The program is the first object that the loader lists.
int set_breakpoints(dl_phdr_info* program, size_t, void*) {
  find_functions(program->dlpi_addr);
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
    const uintptr_t begin = program->dlpi_addr + segment.p_vaddr;
    require(mprotect(reinterpret_cast<void*>(begin - begin % page), segment.p_memsz + begin % page,
                     PROT_READ | PROT_WRITE | PROT_EXEC) == 0,
            "make the code writable");
  }
  for (const Function& function : functions) patch(function.entry, kBreakpoint);
  return 1;
}

// lint: allow(registration) it must run before the constructors of the program
[[gnu::constructor]] void start_tracing() {
  const char* const path = std::getenv("DROM_TRACE");  // lint: allow(environment) not the engine
  if (path) output = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  require(output >= 0, "open its list");
  struct sigaction action{};
  action.sa_sigaction = on_breakpoint;
  action.sa_flags = SA_SIGINFO;
  sigaction(SIGTRAP, &action, nullptr);
  dl_iterate_phdr(set_breakpoints, nullptr);
}

}  // namespace

// Replaces that of the C library: a breakpoint kills a thread that has blocked all signals.
extern "C" int sigfillset(sigset_t* signals) noexcept {
  sigemptyset(signals);
  for (int signal = 1; signal < NSIG; ++signal)
    if (signal != SIGTRAP) sigaddset(signals, signal);
  return 0;
}
