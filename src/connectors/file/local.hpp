// What `file:` adds to the library src/files: the disks of this machine, operation=read, and the
// claim store. Event loop thread, except list_folder().
#pragma once

#include "files/file_endpoint.hpp"

namespace drom::file {

std::shared_ptr<FileSystem> local_files(std::shared_ptr<Lane> lane);
// As Folder::list(). Blocks.
Result<Listing> list_folder(const Directory& directory, std::string_view folder);

struct ReaderOptions : CommonOptions {
  ExpressionPtr file_name;
  bool hidden = false;  // reads files whose name starts with a dot, too
};
// The producer for operation=read. Its streams keep the lane alive.
std::unique_ptr<Producer> make_reader(const ReaderOptions& options, std::shared_ptr<Lane> lane);

BeanInfo claim_store_bean();

}  // namespace drom::file
