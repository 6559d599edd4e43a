// Searches text 16 bytes at a time. A test is a generic function of comparisons joined by `|`, which
// takes a block as well as one byte. Bytes are signed: those above ASCII are negative. Any thread.
#pragma once

#include <cstddef>
#include <cstring>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace drom {

inline constexpr ptrdiff_t kByteBlock = 16;
using ByteBlock [[gnu::vector_size(kByteBlock)]] = signed char;

// Bit N is set if byte N from `at` on passes the test. A whole block is read.
template <class Test>
[[gnu::always_inline]] inline unsigned test_block(const char* at, Test test) {
  ByteBlock block;
  std::memcpy(&block, at, sizeof block);
  const auto passed = test(block);
#ifdef __SSE2__
  return static_cast<unsigned>(_mm_movemask_epi8(reinterpret_cast<__m128i>(passed)));
#else
  unsigned out = 0;
  for (int i = 0; i < kByteBlock; ++i) out |= (passed[i] & 1U) << i;
  return out;
#endif
}

// The first byte that passes the test, or `end`.
template <class Test>
[[gnu::always_inline]] inline const char* find_byte(const char* at, const char* end, Test test) {
  for (; end - at >= kByteBlock; at += kByteBlock)
    if (const unsigned found = test_block(at, test)) return at + __builtin_ctz(found);
  while (at != end && !test(static_cast<signed char>(*at))) ++at;
  return at;
}

}  // namespace drom
