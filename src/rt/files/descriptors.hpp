// The limit on the open files of the process. Any thread.
#pragma once

#include <cstddef>

namespace drom::file {

// Raises the soft limit towards the hard one. Only for a process that is ours: a program that uses
// select() breaks at descriptors above 1023.
void raise_descriptor_limit();
// How many more can be opened. Without /proc, none counts as open.
size_t free_descriptors();
// For the sockets of Asio, which a program that the host starts would inherit.
void close_on_exec(int descriptor);

}  // namespace drom::file
