#include <proton/codec.h>
#include <proton/condition.h>
#include <proton/connection.h>
#include <proton/delivery.h>
#include <proton/disposition.h>
#include <proton/link.h>
#include <proton/session.h>
#include <proton/terminus.h>

#include <deque>
#include <unordered_map>

#include "net/amqp/engine.hpp"
#include "net/amqp/message_format.hpp"
#include "rt/outside.hpp"

namespace drom::amqp {
namespace {

constexpr uint64_t kTransactionalState = 0x34;
constexpr int64_t kErrorCode = 0x1d;
// Proton moves its whole output buffer after each write, so that buffer must stay small.
constexpr size_t kBacklogMax = 256 * 1024;
constexpr size_t kPieceBytes = 1024 * 1024;
// Brokers overdraw their credit a little when flow frames and transfers cross.
constexpr size_t kOverdraftMax = 10'000;

std::string text_of(const char* text) { return text ? text : ""; }

void write_symbols(const std::vector<std::string>& names, pn_data_t* into) {
  Data all = Data::array({});
  for (const std::string& name : names) all.items.push_back(Data::symbol(name));
  if (!names.empty()) write_data(all, into);
}

bool is_outcome(uint64_t code) { return code >= PN_ACCEPTED && code <= PN_MODIFIED; }

// A transactional state is the list of an id and an outcome.
State read_transactional(std::vector<Data> fields) {
  fields.resize(2);
  State out{.kind = State::Kind::unknown, .transaction = fields[0].bytes};
  if (fields[1].type != Type::described) return out;
  const auto code = static_cast<uint64_t>(fields[1].items[0].number);
  if (is_outcome(code)) out.kind = static_cast<State::Kind>(code);
  std::vector<Data>& details = fields[1].items[1].items;
  if (code == PN_REJECTED && !details.empty() && details[0].type == Type::described) {
    std::vector<Data>& error = details[0].items[1].items;
    error.resize(3);
    out.condition = {error[0].bytes, error[1].bytes, error[2]};
  }
  return out;
}

State read_state(pn_delivery_t* delivery) {
  pn_disposition_t* const remote = pn_delivery_remote(delivery);
  const uint64_t code = pn_delivery_remote_state(delivery);
  const bool declared = code == static_cast<uint64_t>(State::Kind::declared);
  State out{.kind = State::Kind::unknown};
  if (declared || code == kTransactionalState)
    out = read_transactional(read_data(pn_disposition_data(remote)).items);
  if (declared || is_outcome(code)) out.kind = static_cast<State::Kind>(code);
  if (code == PN_REJECTED) out.condition = read_condition(pn_disposition_condition(remote));
  out.failed = pn_disposition_is_failed(remote);
  out.undeliverable = pn_disposition_is_undeliverable(remote);
  return out;
}

Data outcome_data(const State& state) {
  const Condition& c = state.condition;
  Data fields = Data::list({});
  if (state.kind == State::Kind::modified)
    fields.items = {Data::boolean(state.failed), Data::boolean(state.undeliverable)};
  if (!c.name.empty())
    fields.items = {Data::described(
        kErrorCode, Data::list({Data::symbol(c.name), Data::string(c.text), c.info}))};
  return Data::described(static_cast<int64_t>(state.kind), std::move(fields));
}

void write_state(const State& state, pn_delivery_t* delivery) {
  pn_disposition_t* const local = pn_delivery_local(delivery);
  if (!state.transaction.empty()) {
    Data fields = Data::list({Data::binary(state.transaction)});
    if (state.kind != State::Kind::unknown) fields.items.push_back(outcome_data(state));
    write_data(fields, pn_disposition_data(local));
    return pn_delivery_update(delivery, kTransactionalState);
  }
  pn_disposition_set_failed(local, state.failed);
  pn_disposition_set_undeliverable(local, state.undeliverable);
  if (!state.condition.name.empty()) {
    pn_condition_t* const condition = pn_disposition_condition(local);
    pn_condition_set_name(condition, state.condition.name.c_str());
    pn_condition_set_description(condition, state.condition.text.c_str());
    write_data(state.condition.info, pn_condition_info(condition));
  }
  pn_delivery_update(delivery, static_cast<uint64_t>(state.kind));
}

void describe(pn_link_t* link, const LinkOptions& options) {
  const bool receives = options.role == Role::receiver;
  pn_terminus_t* const source = pn_link_source(link);
  pn_terminus_t* const theirs = receives ? source : pn_link_target(link);
  pn_terminus_t* const ours = receives ? pn_link_target(link) : source;
  if (options.role == Role::coordinator) pn_terminus_set_type(theirs, PN_COORDINATOR);
  if (!options.address.empty()) pn_terminus_set_address(theirs, options.address.c_str());
  if (!options.local_address.empty()) pn_terminus_set_address(ours, options.local_address.c_str());
  pn_terminus_set_dynamic(theirs, options.dynamic);
  if (options.durable) pn_terminus_set_durability(theirs, PN_DELIVERIES);
  if (receives)
    pn_terminus_set_expiry_policy(theirs, options.durable ? PN_EXPIRE_NEVER : PN_EXPIRE_WITH_LINK);
  if (options.copy) pn_terminus_set_distribution_mode(source, PN_DIST_MODE_COPY);
  write_symbols(options.capabilities, pn_terminus_capabilities(theirs));
  write_symbols(options.outcomes, pn_terminus_outcomes(source));
  write_data(options.filter, pn_terminus_filter(source));
  write_data(options.properties, pn_link_properties(link));
  const SettleMode mode = options.settle_mode;
  pn_link_set_snd_settle_mode(link,
                              mode == SettleMode::presettled ? PN_SND_SETTLED : PN_SND_UNSETTLED);
  pn_link_set_rcv_settle_mode(link, mode == SettleMode::second ? PN_RCV_SECOND : PN_RCV_FIRST);
}

void wake(const Ticket& ticket) {
  if (ticket->waiter) ticket->waiter->ring();
}

class ProtonLink final : public EngineLink {
 public:
  ProtonLink(std::shared_ptr<Engine> engine, pn_session_t* session, LinkOptions options)
      : engine_(std::move(engine)),
        options_(std::move(options)),
        link_(options_.role == Role::receiver ? pn_receiver(session, options_.name.c_str())
                                              : pn_sender(session, options_.name.c_str())) {
    describe(link_, options_);
    pn_link_set_context(link_, static_cast<EngineLink*>(this));
    pn_link_open(link_);
    engine_->flush();
  }
  ProtonLink(const ProtonLink&) = delete;
  ProtonLink& operator=(const ProtonLink&) = delete;

  ~ProtonLink() override {
    pn_link_set_context(link_, nullptr);
    // Closing would delete a durable subscription.
    if (options_.durable)
      pn_link_detach(link_);
    else
      pn_link_close(link_);
    pn_session_t* const own = options_.own_session ? pn_link_session(link_) : nullptr;
    if (own) pn_session_close(own);
    // What the peer has not ended yet is freed by the connection, when the answer comes.
    if (own && (pn_session_state(own) & PN_REMOTE_CLOSED) != 0)
      pn_session_free(own);
    else if ((pn_link_state(link_) & PN_REMOTE_CLOSED) != 0)
      pn_link_free(link_);
    engine_->flush();
  }

  const Attached& remote() const override { return remote_; }
  const Error* failure() const override { return failure_ ? &*failure_ : nullptr; }
  bool attached() const override { return attached_; }
  const std::string& address() const override { return options_.address; }

  Ticket send(std::string bytes, const std::string& transaction) override {
    Ticket ticket = std::make_shared<Pending>();
    if (remote_.message_bytes_max != 0 && bytes.size() > remote_.message_bytes_max) {
      const std::string sizes = "it has " + std::to_string(bytes.size()) + " bytes, the limit is " +
                                std::to_string(remote_.message_bytes_max);
      ticket->state = State{.kind = State::Kind::rejected,
                            .condition = {"amqp:link:message-size-exceeded", sizes, {}}};
    } else if (!failure_) {
      unsent_.push_back({std::move(bytes), transaction, ticket});
      engine_->flush();
    }
    return ticket;
  }

  Ticket send_in_format(std::string bytes, uint32_t format) override {
    Ticket ticket = send(std::move(bytes), {});
    if (!unsent_.empty() && unsent_.back().ticket == ticket) unsent_.back().format = format;
    return ticket;
  }

  async<Result<State>> outcome(Ticket ticket, milliseconds timeout) override {
    const bool waits = !ticket->state && !failure_;
    const SteadyTime began = waits ? engine_->real_clock().steady() : SteadyTime();
    if (waits) {
      const Counted awaited(engine_->awaited_answers());
      ticket->waiter = engine_->real_clock().make_alarm();
      co_await ticket->waiter->wait(timeout);
    }
    if (ticket->state) co_return *ticket->state;
    if (failure_) co_return *failure_;
    ticket->withdrawn = true;
    engine_->flush();
    const std::string rest = "'" + options_.address + "' within " + to_string(timeout);
    if (ticket->left) {
      Error unanswered(ErrorKind::timeout, "no answer from " + rest);
      if (engine_->end_if_silent(began)) unanswered.blame = Blame::nobody;
      co_return unanswered;
    }
    Error full(ErrorKind::timeout, "no credit to send to " + rest,
               "the destination or the broker's disk is probably full");
    full.blame = Blame::nobody;
    co_return full;
  }

  void transfer() override {
    while (!unsent_.empty()) {
      Unsent& next = unsent_.front();
      if (next.ticket->left || !next.ticket->withdrawn) {
        if (engine_->backlog() + pn_session_outgoing_bytes(pn_link_session(link_)) > kBacklogMax)
          return;
        if (!next.ticket->left && pn_link_credit(link_) <= 0) return;
        if (!transfer_piece(next)) continue;
      }
      unsent_.pop_front();
    }
    pn_link_drained(link_);
  }

  void flow(size_t count) override {
    if (failure_ || count == 0) return;
    credit_ += count;
    pn_link_flow(link_, static_cast<int>(count));
    engine_->flush();
  }
  size_t credit() const override { return credit_ - std::min(credit_, taken_); }

  bool drain() override {
    if (failure_ || pn_link_credit(link_) <= 0) {
      credit_ = std::min<size_t>(credit_, count_);
      return true;
    }
    if (!pn_link_get_drain(link_)) pn_link_drain(link_, 0);
    engine_->flush();
    return false;
  }

  std::optional<Delivery> take() override {
    if (arrived_.empty()) return std::nullopt;
    Delivery out = std::move(arrived_.front());
    arrived_.pop_front();
    ++taken_;
    return out;
  }

  void settle(uint64_t id, const State& state) override {
    if (pn_delivery_t* const delivery = update(id, state)) pn_delivery_settle(delivery);
  }

  Ticket propose(uint64_t id, const State& state) override {
    Ticket ticket = std::make_shared<Pending>();
    ticket->left = true;
    if (pn_delivery_t* const delivery = update(id, state)) {
      awaited_[delivery] = ticket;
      on_delivery(delivery);  // the peer can have settled it already
    } else if (!failure_) {
      ticket->state = State{.kind = State::Kind::unknown};
    }
    return ticket;
  }

  // A peer that refuses a link attaches it without a node, and then detaches it with the reason.
  void on_attach() override {
    pn_terminus_t* const source = pn_link_remote_source(link_);
    pn_terminus_t* const node =
        options_.role == Role::receiver ? source : pn_link_remote_target(link_);
    attached_ = pn_terminus_get_type(node) != PN_UNSPECIFIED;
    remote_ = {text_of(pn_terminus_get_address(node)), read_data(pn_terminus_filter(source)),
               read_data(pn_link_remote_properties(link_)), pn_link_remote_max_message_size(link_)};
  }

  void on_delivery(pn_delivery_t* delivery) override {
    if (failure_) return;
    const auto found = awaited_.find(delivery);
    if (found == awaited_.end()) return receive();
    State state = read_state(delivery);
    if (state.kind == State::Kind::unknown && !pn_delivery_settled(delivery)) return;
    if (options_.rejects_when_full && state.kind == State::Kind::rejected) {
      state.condition.name = "amqp:resource-limit-exceeded";
      if (state.condition.text.empty()) state.condition.text = "a queue is full or unavailable";
    }
    if (options_.releases_unrouted && state.kind == State::Kind::released) state = State();
    found->second->state = std::move(state);
    wake(found->second);
    awaited_.erase(found);
    pn_delivery_settle(delivery);
  }

  void fail(const Error& error) override {
    if (failure_) return;
    failure_ = error;
    for (const auto& [delivery, ticket] : awaited_) wake(ticket);
    for (const Unsent& message : unsent_) wake(message.ticket);
    awaited_.clear();
    unsent_.clear();
    unsettled_.clear();
    // The peer does not deliver presettled messages again.
    if (options_.settle_mode != SettleMode::presettled) arrived_.clear();
    if (options_.on_change) options_.on_change();
  }

 private:
  struct Unsent {
    std::string bytes;
    std::string transaction;
    Ticket ticket;
    size_t offset = 0;
    uint32_t format = 0;
  };

  // True if that was the last piece of the message.
  bool transfer_piece(Unsent& message) {
    if (!std::exchange(message.ticket->left, true)) {
      const std::string tag = std::to_string(++count_) + format_suffix(message.format);
      pn_delivery_t* const begun = pn_delivery(link_, pn_dtag(tag.data(), tag.size()));
      if (!message.transaction.empty())
        write_state({.kind = State::Kind::unknown, .transaction = message.transaction}, begun);
    }
    const size_t size = std::min(kPieceBytes, message.bytes.size() - message.offset);
    pn_link_send(link_, message.bytes.data() + message.offset, size);
    message.offset += size;
    if (message.offset < message.bytes.size()) return false;
    pn_delivery_t* const delivery = pn_link_current(link_);
    pn_link_advance(link_);
    if (options_.settle_mode == SettleMode::presettled) {
      pn_delivery_settle(delivery);
      message.ticket->state = State();
      wake(message.ticket);
    } else {
      awaited_[delivery] = message.ticket;
      if (pn_delivery_updated(delivery)) on_delivery(delivery);  // refused before its end
    }
    return true;
  }

  pn_delivery_t* update(uint64_t id, const State& state) {
    const auto found = unsettled_.extract(id);
    if (!found) return nullptr;
    write_state(state, found.mapped());
    engine_->flush();
    return found.mapped();
  }

  void receive() {
    if (options_.role != Role::receiver) return;
    while (pn_delivery_t* const delivery = pn_link_current(link_)) {
      if (pn_delivery_aborted(delivery)) {
        partial_ = {};
        pn_delivery_settle(delivery);
        pn_link_flow(link_, 1);
        continue;
      }
      const size_t have = partial_.bytes.size();
      partial_.bytes.resize(have + pn_delivery_pending(delivery));
      pn_link_recv(link_, partial_.bytes.data() + have, partial_.bytes.size() - have);
      if (partial_.bytes.size() > options_.message_bytes_max) partial_.oversize = true;
      if (partial_.oversize) std::string().swap(partial_.bytes);
      if (pn_delivery_partial(delivery)) return;
      const pn_delivery_tag_t tag = pn_delivery_tag(delivery);
      partial_.tag.assign(tag.start, tag.size);
      partial_.id = ++count_;
      partial_.arrived = engine_->real_clock().wall();
      pn_link_advance(link_);
      if (pn_delivery_settled(delivery))
        pn_delivery_settle(delivery);
      else
        unsettled_[partial_.id] = delivery;
      arrived_.push_back(std::exchange(partial_, {}));
      if (count_ > credit_ + kOverdraftMax)
        return fail(Error(ErrorKind::not_connected, "'" + address() + "' sends without credit"));
      if (options_.on_change) options_.on_change();
    }
  }

  std::shared_ptr<Engine> engine_;
  LinkOptions options_;
  pn_link_t* link_;
  Attached remote_;
  bool attached_ = false;
  std::optional<Error> failure_;
  uint64_t count_ = 0;  // of deliveries
  size_t credit_ = 0;   // all that was ever given
  size_t taken_ = 0;
  std::deque<Unsent> unsent_;
  std::unordered_map<pn_delivery_t*, Ticket> awaited_;
  Delivery partial_;
  std::deque<Delivery> arrived_;
  std::unordered_map<uint64_t, pn_delivery_t*> unsettled_;
};

}  // namespace

Data read_data(pn_data_t* from) {
  const ssize_t size = from && pn_data_size(from) > 0 ? pn_data_encoded_size(from) : 0;
  if (size <= 0) return {};
  // Proton needs room for the wide form of a list before it shortens it.
  std::string bytes(static_cast<size_t>(size) + 64, '\0');
  if (pn_data_encode(from, bytes.data(), bytes.size()) < 0) return {};
  std::string_view rest = bytes;
  Result<Data> out = decode(rest);
  return out ? std::move(*out) : Data();
}

void write_data(const Data& data, pn_data_t* into) {
  if (data.is_null()) return;
  std::string bytes;
  encode(data, bytes);
  pn_data_clear(into);
  pn_data_decode(into, bytes.data(), bytes.size());
}

Condition read_condition(pn_condition_t* from) {
  if (!pn_condition_is_set(from)) return {};
  return {text_of(pn_condition_get_name(from)), text_of(pn_condition_get_description(from)),
          read_data(pn_condition_info(from))};
}

std::shared_ptr<EngineLink> open_link(std::shared_ptr<Engine> engine, pn_session_t* session,
                                      LinkOptions options) {
  return std::make_shared<ProtonLink>(std::move(engine), session, std::move(options));
}

async<Result<void>> await_drain(std::shared_ptr<Link> link, Clock& clock) {
  const SteadyTime end = clock.steady() + milliseconds(2000);
  while (!link->drain()) {
    if (clock.steady() >= end) co_return Error(ErrorKind::timeout, "the broker does not answer");
    co_await clock.sleep(milliseconds(5));
  }
  if (const Error* const failure = link->failure()) co_return *failure;
  co_return Result<void>();
}

}  // namespace drom::amqp
