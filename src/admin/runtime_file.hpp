// The file by which commands find a running process and its token. It lies in the user's runtime
// directory, readable by that user alone. Any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::admin {

struct LocalEngine {
  int64_t pid = 0;
  std::string name;
  std::string url;  // "http://127.0.0.1:9876"
  std::string token;
  std::string folder;       // its working directory
  std::string certificate;  // the file of its TLS certificate, if any
  int64_t started_ms = 0;
  bool token_is_given = false;  // by the user, who knows it: it is never printed

  // Opens the console.
  std::string link() const { return url + (token_is_given ? "/" : "/#token=" + token); }
};

// The file exists for as long as the result does. Its lock shows that the process lives.
Result<std::shared_ptr<void>> write_runtime_file(const LocalEngine& engine);
// The other processes of this user, by pid. Removes the files of those that have ended.
std::vector<LocalEngine> local_engines();

}  // namespace drom::admin
