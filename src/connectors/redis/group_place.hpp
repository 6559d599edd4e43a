// What the aggregation repository shares with its view for operators. Event loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <sstream>

#include "connectors/redis/client.hpp"
#include "connectors/redis/group_scripts.hpp"
#include "machines/group_head.hpp"
#include "rt/virtual_time.hpp"
#include "spi/stored_work.hpp"

namespace drom::redis::groups {

inline constexpr int64_t GroupHead::* kNumbers[] = {
    &GroupHead::stamp,   &GroupHead::size,        &GroupHead::bytes,  &GroupHead::opened_at,
    &GroupHead::idle_at, &GroupHead::interval_at, &GroupHead::wake_at};

inline std::string write_head(const GroupHead& head) {
  if (head.id.empty()) return {};
  std::string out;
  for (const auto number : kNumbers) out += std::to_string(head.*number) + " ";
  return out + head.id;
}

// False if the text is damaged.
inline bool read_head(const std::string& text, GroupHead& out) {
  std::istringstream in(text);
  for (const auto number : kNumbers) in >> out.*number;
  in >> out.id;
  return write_head(out) == text;
}

// Where the groups are, and who asks.
struct Place {
  Shard shard;
  std::shared_ptr<Client> client;
  std::string prefix;
  std::string token;
  milliseconds lease;

  Command begin(std::string_view code) const {
    const auto& passed = VirtualTime::of(shard.io).passed_ms;
    Command out = script(std::string(group_scripts::kPrelude).append(code), prefix);
    out.add(std::to_string(passed ? passed->load() : 0))
        .add(token)
        .add(std::to_string(lease.count()));
    return out;
  }
  async<Result<Reply>> ask(const Command& command) const {
    return client->ask(make_call(prefix, command));
  }
};

// Puts the groups on the WorkBoard. `wake` tells the step that an operator has made work due.
void add_work(Lifetime& engine, work::Info info, Place place, std::function<void()> wake);

}  // namespace drom::redis::groups
