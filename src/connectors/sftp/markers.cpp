#include "connectors/sftp/markers.hpp"

#include "connectors/sftp/connection.hpp"

namespace drom::sftp {
namespace {

constexpr size_t kSightingsMax = 10'000;  // forgetting one only delays a takeover

// Returns the id of the last request.
uint32_t sign_and_close(Client& client, std::string_view handle) {
  client.forget(client.send(Request(Type::write, handle).u64(0).text("drom\n")));
  return client.send(Request(Type::close, handle));
}

}  // namespace

class Markers::Lease final : public file::Marker {
 public:
  Lease(ConnectionPtr connection, std::string marker)
      : path(std::move(marker)),
        renewed_at(connection->ticks()),
        connection_(std::move(connection)) {}

  // After a lapse the marker can be another consumer's.
  bool valid() const { return !released_ && connection_->ticks() - renewed_at < kTicksPerLease; }
  Result<void> release() override {
    Result<void> removed = valid() ? connection_->remove(path) : Result<void>();
    released_ = removed.ok();
    return removed;
  }

  const std::string path;
  uint64_t renewed_at;

 private:
  ConnectionPtr connection_;
  bool released_ = false;
};

Result<Markers::State> Markers::state_of(const std::string& path) {
  const Result<std::optional<Attributes>> marker = connection_.attributes_of(path);
  if (!marker) return marker.error();
  if (!*marker) return State::absent;
  if (seen_.size() >= kSightingsMax) seen_.clear();
  const Sighting now{(*marker)->info("").modified_ms, connection_.ticks()};
  Sighting& first = seen_.try_emplace(path, now).first->second;
  if (first.modified_ms != now.modified_ms) first = now;
  return now.since - first.since > kTicksPerLease ? State::lapsed : State::held;
}

Result<std::shared_ptr<file::Marker>> Markers::lock(const std::string& path,
                                                    const std::string& file) {
  for (bool again = false;; again = true) {
    const Result<ClientPtr> client = connection_.client();
    if (!client) return client.error();
    Result<Reply> made = (*client)->call(
        Request(Type::open, path).u32(kWrite | kCreate | kExclusive).attributes({}), Type::handle);
    if (made) made = (*client)->receive(sign_and_close(**client, made->text()));
    if (made) break;
    const Result<State> state = state_of(path);
    if (!state) return state.error();
    if (*state == State::absent && again) return failed_to("lock", file, made.error());
    if (*state == State::absent) continue;  // its holder may have just released it
    if (*state == State::held || again) return std::shared_ptr<file::Marker>();
    const Result<void> removed = connection_.remove(path);
    if (!removed) return removed.error();
  }
  seen_.erase(path);
  std::erase_if(held_, [](const auto& lease) { return lease.expired(); });
  const auto lease = std::make_shared<Lease>(connection_.shared_from_this(), path);
  held_.push_back(lease);
  return std::shared_ptr<file::Marker>(lease);
}

void Markers::drop_orphan(const std::string& path) {
  const Result<State> state = state_of(path);
  if (state && *state == State::lapsed && connection_.remove(path)) seen_.erase(path);
}

void Markers::renew() {
  std::vector<std::pair<std::shared_ptr<Lease>, uint32_t>> leases;  // each with its last request
  for (const std::weak_ptr<Lease>& held : held_)
    if (auto lease = held.lock(); lease && lease->valid()) leases.emplace_back(lease, 0);
  if (leases.empty()) return;
  const uint64_t now = connection_.ticks();
  const Result<ClientPtr> session = connection_.client();
  if (!session) return;
  Client& client = **session;
  for (auto& [lease, id] : leases)
    id = client.send(Request(Type::open, lease->path).u32(kWrite | kTruncate).attributes({}));
  for (auto& [lease, id] : leases) {
    Result<Reply> opened = client.receive(id, Type::handle);
    if (opened) id = sign_and_close(client, opened->text());
    if (!opened) lease.reset();
  }
  for (const auto& [lease, id] : leases)
    if (lease && client.receive(id)) lease->renewed_at = now;
}

}  // namespace drom::sftp
