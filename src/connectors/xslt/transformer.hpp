// Compiles and applies XSLT 1.0 with libxslt, in the child process of a Sandbox, and small jobs in
// the engine's process. Neither opens a file: the child asks the engine for ("file", absolute path),
// and takes null for a refusal.
#pragma once

#include "rt/sandbox.hpp"

struct _xsltStylesheet;  // NOLINT(*-reserved-identifier,cert-dcl*,readability-identifier-naming)

namespace drom::xslt {

// The request [path] compiles a stylesheet, and returns the names of its parameters.
// The request [path, input, parameters by name, as bytes] returns the result.
// A child keeps each stylesheet under its path, so a Sandbox serves one version of the files.
Sandbox::Serve make_transformer();

// For a stylesheet of one file that a child has compiled. It has no EXSLT. One thread.
class InProcess {
 public:
  // Null if the sheet could give another result here.
  static std::unique_ptr<InProcess> make(const std::string& path, const Value& text);
  explicit InProcess(_xsltStylesheet* sheet) : sheet_(sheet) {}
  InProcess(const InProcess&) = delete;
  ~InProcess();

  // Empty: the child has to run the request, and words any error.
  std::optional<Value> run(const List& request);

 private:
  _xsltStylesheet* sheet_;
  size_t rests_ = 0;  // so many requests go to the child, after one that did
};

}  // namespace drom::xslt
