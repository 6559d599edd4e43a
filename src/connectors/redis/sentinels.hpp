// Asks all sentinels at once for the master. One that is frozen, or cut off together with the old
// master, thus neither delays nor decides the answer. Event loop thread only.
#pragma once

#include "connectors/redis/client.hpp"

namespace drom::redis {

class Sentinels : public std::enable_shared_from_this<Sentinels> {
 public:
  Sentinels(const Shard& shard, const Server& server);

  // The address that most of them name; in a tie, `current`. With `current` it waits a second at
  // most. One call at a time.
  async<Result<Address>> master(std::optional<Address> current);
  void close();

 private:
  struct Sentinel {
    std::shared_ptr<Client> client;
    std::optional<Result<Address>> answer{};
    bool asked = false;  // and has not answered yet
  };

  async<> ask(size_t index);
  size_t votes(const std::optional<Address>& address) const;
  std::optional<Address> favourite(const std::optional<Address>& current) const;
  Error failure() const;

  Shard shard_;
  std::vector<Sentinel> all_;
  std::unique_ptr<Alarm> answered_ = shard_.clock.make_alarm();
  size_t round_ = 0;
};

}  // namespace drom::redis
