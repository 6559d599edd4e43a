#include "connectors/redis/sentinels.hpp"

#include <algorithm>

namespace drom::redis {
namespace {

// How long a minority waits for the others, if it names the current master and if it does not.
constexpr milliseconds kWaitToStay{200};
constexpr milliseconds kWaitToMove{1000};

}  // namespace

Sentinels::Sentinels(const Shard& shard, const Server& server) : shard_(shard) {
  for (const Address& address : server.addresses) {
    Server one = guide_at(address, server, server.connect_timeout);
    one.login = server.sentinel_login;
    all_.push_back({std::make_shared<Client>(shard, std::move(one))});
  }
}

async<Result<Address>> Sentinels::master(std::optional<Address> current) {
  ++round_;
  for (size_t i = 0; i < all_.size(); ++i) {
    all_[i].answer.reset();
    if (!std::exchange(all_[i].asked, true)) spawn(shard_, shared_from_this(), ask(i));
  }
  const SteadyTime began = shard_.clock.steady();
  while (true) {
    const std::optional<Address> best = favourite(current);
    const SteadyTime end = began + (best == current ? kWaitToStay : kWaitToMove);
    const milliseconds left = best || current
                                  ? std::chrono::ceil<milliseconds>(end - shard_.clock.steady())
                                  : milliseconds::max();
    if (2 * votes(best) > all_.size() || left.count() <= 0 ||
        std::ranges::none_of(all_, &Sentinel::asked)) {
      if (best) co_return *best;
      co_return failure();
    }
    co_await answered_->wait(left);
  }
}

void Sentinels::close() {
  for (const Sentinel& one : all_) one.client->close();
}

async<> Sentinels::ask(size_t index) {
  Sentinel& one = all_[index];
  const std::string& name = one.client->server().master;
  const Result<Reply> reply =
      co_await one.client->command("", "SENTINEL", "get-master-addr-by-name", name);
  if (!reply)
    one.answer = reply.error();
  else if (const auto address = parse_address((*reply)[0].text + ":" + (*reply)[1].text, 0))
    one.answer = *address;
  else
    one.answer = Error(ErrorKind::denied, "the sentinels know no master '" + name + "'",
                       "use a name that SENTINEL MASTERS lists");
  one.asked = false;
  answered_->ring();
}

size_t Sentinels::votes(const std::optional<Address>& address) const {
  return static_cast<size_t>(std::ranges::count_if(all_, [&](const Sentinel& one) {
    return one.answer && one.answer->ok() && **one.answer == address;
  }));
}

// Without a current master the sentinels win a tie in turn, since the last choice has failed.
std::optional<Address> Sentinels::favourite(const std::optional<Address>& current) const {
  std::optional<Address> best = votes(current) > 0 ? current : std::nullopt;
  for (size_t i = 0; i < all_.size(); ++i) {
    const auto& answer = all_[(round_ + i) % all_.size()].answer;
    if (answer && answer->ok() && votes(**answer) > votes(best)) best = **answer;
  }
  return best;
}

// A refusal says the most.
Error Sentinels::failure() const {
  Error out(ErrorKind::not_connected, "no sentinel answers");
  for (const Sentinel& one : all_)
    if (one.answer && !out.refused()) out = one.answer->error();
  return out;
}

}  // namespace drom::redis
