#include "broker/body_spool.hpp"

#include <sys/mman.h>

#include <cerrno>

#include "broker/subscription.hpp"
#include "rt/files/temporary.hpp"

namespace drom::broker {
namespace {

// A default prefetch of smaller bodies stays below kBufferBytesMax.
constexpr size_t kSpooledFromBytes = size_t{128} << 10U;

Result<Bytes> mapped_copy(std::string_view content, const std::string& folder) {
  const Result<file::Fd> fd = file::nameless_file(folder);
  if (!fd) return fd.error();
  if (Result<void> written = file::append_nameless(*fd, 0, content, folder); !written)
    return written.error();
  const size_t size = content.size();
  void* const begin = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd->get(), 0);
  if (begin == MAP_FAILED) return file::io_error(errno, "map a file in", folder);
  return Bytes(std::shared_ptr<void>(begin, [size](void* at) { ::munmap(at, size); }),
               std::string_view(static_cast<const char*>(begin), size));
}

}  // namespace

BodySpool::BodySpool() : folder_(file::temporary_folder()) {}

Result<void> BodySpool::keep(Value& body) {
  const Bytes* const bytes = body.as_bytes();
  if (!bytes || bytes->size() < kSpooledFromBytes || bytes->encoded()) return {};
  if (*in_memory_ >= kBufferBytesMax) {
    Result<Bytes> mapped = mapped_copy(bytes->view(), folder_);
    if (!mapped) return mapped.error();
    body = Bytes::received(std::move(*mapped));
    return {};
  }
  *in_memory_ += bytes->size();
  const auto release = [count = in_memory_](const Bytes* own) {
    *count -= own->size();
    delete own;
  };
  const std::shared_ptr<const Bytes> counted(new Bytes(*bytes), release);
  body = Bytes::received(Bytes(counted, counted->view()));
  return {};
}

}  // namespace drom::broker
