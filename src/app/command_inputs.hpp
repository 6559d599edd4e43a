// Exit codes and file options, for the verbs of `drom` and for a proof on a program's own command line.
#pragma once

#include "app/route_files.hpp"
#include "drom/app.hpp"

namespace drom::cli {

// sysexits.h, so that scripts can tell a wrong call from a wrong file.
inline constexpr int kOk = 0;
inline constexpr int kFailed = 1;
inline constexpr int kUsage = 64;
inline constexpr int kNoInput = 66;
inline constexpr int kConfig = 78;

// find_files(). Prints an error, with the notes, and returns false if it fails.
bool expand(const std::vector<std::string>& names, Wanted wanted, FoundFiles& out);
void print_notes(const std::vector<FileNote>& notes);

struct FileOptions {
  std::vector<std::string> files;    // YAML files or folders
  std::vector<std::string> defines;  // name=value
  std::vector<std::string> stubs;    // schemes, or *
  std::string log_level = "info";
  std::string log_format = "text";
};

// Prints diagnostics on standard error, warnings too.
void print_problems(const Diagnostics& diagnostics);

// Splits "name=value" texts; prints an error for a malformed one.
using Defines = std::vector<std::pair<std::string, std::string>>;
bool split_defines(const std::vector<std::string>& texts, Defines& out);

// What the file options mean, with folders expanded.
struct Inputs : FoundFiles {
  Defines defines;
  std::vector<std::string> stubs;
};
// Returns kOk, or an exit code after it has printed the error.
int read_inputs(const FileOptions& options, Inputs& out);

}  // namespace drom::cli
