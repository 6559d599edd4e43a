// operator new of the program `drom`: each thread keeps small freed blocks for its next message.
// malloc keeps only seven of a size at hand, fewer than one document needs. All blocks are those of
// malloc, so any thread can free them and memory limits apply as usual. Not a part of the library,
// whose users choose their own allocator.
#include <malloc.h>

#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

namespace {

// The usable sizes of glibc: 8 more than a multiple of 16.
constexpr size_t shelf_for(size_t size) { return (size + 7) / 16; }
constexpr size_t size_on(size_t shelf) { return 16 * shelf + 8; }

constexpr size_t kShelves = 128;
constexpr size_t kSizeMax = size_on(kShelves - 1);
// Enough for a batch of messages from a broker or an outbox.
constexpr size_t kSmallShelves = 64;
constexpr size_t kSmallShelfBytes = size_t{256} << 10;
constexpr size_t kLargeShelfBlocks = 8;
// Shared by the shelves. A relay's window has thousands of blocks of a few sizes.
constexpr size_t kReserveBytes = size_t{12} << 20;

struct Block {
  Block* next;
};

struct Shelf {
  Block* first;
  uint32_t room;     // in blocks; 0 also before the thread's first free and after its end
  uint32_t refused;  // blocks that went back to malloc for lack of room
};

constinit thread_local Shelf shelves[kShelves]{};
constinit thread_local bool opened = false;
constinit thread_local size_t reserve_bytes = 0;

struct Keeper {
  Keeper() {
    for (size_t i = 1; i < kShelves; ++i)
      shelves[i].room = static_cast<uint32_t>(i < kSmallShelves ? kSmallShelfBytes / size_on(i)
                                                                : kLargeShelfBlocks);
    reserve_bytes = kReserveBytes;
  }
  Keeper(const Keeper&) = delete;
  Keeper& operator=(const Keeper&) = delete;
  ~Keeper() {
    reserve_bytes = 0;
    for (Shelf& shelf : shelves) {
      while (shelf.first) std::free(std::exchange(shelf.first, shelf.first->next));
      shelf.room = 0;
    }
  }
};

[[gnu::noinline]] void* from_malloc(size_t size) {
  while (true) {
    if (void* const memory = std::malloc(size)) return memory;
    const std::new_handler handler = std::get_new_handler();
    if (!handler) throw std::bad_alloc();
    handler();
  }
}

// A shelf grows only if it lacks a block that it has refused, so one large document reserves nothing.
[[gnu::noinline]] void* for_empty_shelf(size_t index) {
  Shelf& shelf = shelves[index];
  if (shelf.refused > 0 && reserve_bytes >= size_on(index)) {
    reserve_bytes -= size_on(index);
    --shelf.refused;
    ++shelf.room;
  }
  return from_malloc(size_on(index));
}

[[gnu::noinline]] void to_malloc(void* memory, Shelf& full) {
  ++full.refused;
  std::free(memory);
  if (std::exchange(opened, true)) return;
  thread_local const Keeper keeper;
}

// Shelf 0 stays empty: malloc has no block that small.
size_t used_shelf_for(size_t size) { return size <= size_on(1) ? 1 : shelf_for(size); }

void keep(void* memory, size_t index) {
  Shelf& shelf = shelves[index];
  if (shelf.room == 0) return to_malloc(memory, shelf);
  --shelf.room;
  shelf.first = new (memory) Block{shelf.first};
}

}  // namespace

// The forms for arrays and nothrow call these; those with an alignment use malloc directly.
void* operator new(size_t size) {
  if (size > kSizeMax) return from_malloc(size);
  const size_t index = used_shelf_for(size);
  Shelf& shelf = shelves[index];
  if (!shelf.first) return for_empty_shelf(index);
  ++shelf.room;
  __builtin_prefetch(shelf.first->next);  // the blocks of a large batch have left the cache
  return std::exchange(shelf.first, shelf.first->next);
}

void operator delete(void* memory, size_t size) noexcept {
  if (!memory || size > kSizeMax) return std::free(memory);
  keep(memory, used_shelf_for(size));
}

void operator delete(void* memory) noexcept {
  const size_t size = malloc_usable_size(memory);
  if (size < size_on(1) || size > kSizeMax) return std::free(memory);
  keep(memory, (size - size_on(0)) / 16);
}
