#include "connectors/xslt/budget.hpp"

#include "rt/coarse_clock.hpp"

namespace drom::xslt {
namespace {

constexpr milliseconds kTimeInProcess{8};
constexpr size_t kBytesInProcess = size_t{1} << 20;
// One operation can compare each byte or node of a block with each of another.
constexpr size_t kBlockBytesMax = 2 * Budget::kInputBytesMax;
constexpr size_t kOperationsInProcess = 100'000;
constexpr int kTemplateDepthInProcess = 100;

Budget*& current_budget() {
  thread_local Budget* one = nullptr;
  return one;
}

}  // namespace

// A program that links the library can have allocators of its own, so they stay in use.
void Budget::watch_allocations() {
  static xmlFreeFunc release;      // lint: allow(global) as the library's hooks are
  static xmlMallocFunc allocate;   // lint: allow(global) the same
  static xmlReallocFunc resize;    // lint: allow(global) the same
  static xmlStrdupFunc duplicate;  // lint: allow(global) the same
  xmlMemGet(&release, &allocate, &resize, &duplicate);
  xmlMemSetup(
      release,
      [](size_t size) {
        spend(size);
        return allocate(size);
      },
      [](void* memory, size_t size) {
        spend(size);
        return resize(memory, size);
      },
      duplicate);
}

Budget::Budget(xsltTransformContext& run) : run_(run), deadline_(coarse_time() + kTimeInProcess) {
  run.maxTemplateDepth = kTemplateDepthInProcess;
  run.opLimit = run.xpathCtxt->opLimit = kOperationsInProcess;
  current_budget() = this;
}

// Some callers in the library take a failed expression for an empty result.
Budget::~Budget() {
  current_budget() = nullptr;
  if (run_.xpathCtxt->opCount + 1 >= run_.xpathCtxt->opLimit) run_.state = XSLT_STATE_STOPPED;
}

void Budget::spend(size_t bytes) {
  Budget* const self = current_budget();
  if (!self) return;
  self->bytes_ += bytes;
  const bool looks = ++self->allocations_ % 64 == 0 || bytes > 1024;
  if (!looks || (bytes <= kBlockBytesMax && self->bytes_ <= kBytesInProcess &&
                 coarse_time() <= self->deadline_))
    return;
  self->run_.state = XSLT_STATE_STOPPED;
  self->run_.opLimit = self->run_.xpathCtxt->opLimit = 1;
}

}  // namespace drom::xslt
