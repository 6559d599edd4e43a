// An SFTP server as a file system: one connection and one lane, which all endpoints with the same
// login and settings share. Event loop thread.
#pragma once

#include "connectors/sftp/ssh_channel.hpp"
#include "credentials/login.hpp"
#include "files/folder.hpp"

namespace drom::sftp {

// It connects at the first open().
std::shared_ptr<file::FileSystem> server_of(const Settings& settings,
                                            const credentials::Login& login, BuildContext& context);

}  // namespace drom::sftp
