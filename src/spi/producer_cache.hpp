// The producers of endpoints that are chosen while routes run (toD): made at first use, the least
// recently used ones closed when there are too many (as Camel's ProducerCache). Event loop thread.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "drom/spi/build_context.hpp"
#include "spi/deliveries.hpp"

namespace drom {

// Keeps the producer from being closed.
using ProducerLease = std::shared_ptr<Producer>;

class ProducerCache {
 public:
  static constexpr size_t kSize = 1000;

  // More than `size` are open only while that many are in use.
  ProducerCache(BuildContext& context, UriAuthor author, size_t size = kSize,
                SendWay chosen = {.chooses_server = true});

  async<Result<ProducerLease>> get(const std::string& uri);
  // All leases must have been released.
  async<> close();

 private:
  struct Entry;
  using Entries = std::list<std::shared_ptr<Entry>>;  // most recently used first

  async<Result<void>> open(Entry& entry);
  async<> shrink();

  BuildContext& context_;
  Probe* probe_;  // of the sends; null outside of routes
  std::shared_ptr<const SendWay> way_;
  UriAuthor author_;
  size_t size_;
  Entries entries_;
  std::unordered_map<std::string_view, Entries::iterator> by_uri_;
};

}  // namespace drom
