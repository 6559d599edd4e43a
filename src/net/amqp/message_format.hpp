// Proton writes 0 as the message format of every transfer, and has no function to change that. So
// another format rides at the end of the delivery tag, and is moved to its field in Proton's output.
// The frame keeps its size. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace drom::amqp {

// What follows the digits of a delivery tag; nothing for the format 0.
std::string format_suffix(uint32_t format);
// `output` consists of whole frames and protocol headers from the offset `begin` on.
void apply_formats(std::string& output, size_t begin);

}  // namespace drom::amqp
