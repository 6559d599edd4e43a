// The bodies of the parts of a split: taken from a value, or cut from a stream on demand.
// Event loop thread.
#pragma once

#include "drom/rt/body_stream.hpp"
#include "model/text_cutter.hpp"

namespace drom {

class SplitPieces {
 public:
  virtual ~SplitPieces() = default;
  // nullopt for pieces that are cut on demand.
  virtual std::optional<size_t> size() const = 0;
  // True if `count` pieces can be taken and done() is known afterwards. Otherwise call fill().
  virtual bool ready(size_t /*count*/) const { return true; }
  virtual async<Result<void>> fill() { co_return Result<void>(); }
  virtual bool empty() const = 0;  // take() has nothing to give
  virtual bool done() const { return empty(); }
  virtual Value take() = 0;
};

// A list gives its elements and a map its entries. A text is cut at `delimiter`, unless that is
// empty. Null and blank texts give nothing; any other value is one piece.
std::unique_ptr<SplitPieces> pieces_of(Value value, std::string_view delimiter);

// Cuts the stream of `message`, which has been rewound, or else its body. `message` must stay in
// place. A short stream that can be read only once becomes the body when it has ended.
std::unique_ptr<SplitPieces> pieces_of(Message& message, std::unique_ptr<TextCutter> cutter);

// Cuts at a non-empty text, which must outlive the cutter.
std::unique_ptr<TextCutter> delimiter_cutter(std::string_view delimiter);

}  // namespace drom
