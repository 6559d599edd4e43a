// Shared by `to` and `toD`: sends a batch to a producer with Camel's options, and defers a send
// until the exchange's transaction has committed. Event loop thread.
#pragma once

#include <optional>
#include <string>

#include "drom/config/config.hpp"
#include "drom/spi/endpoint.hpp"
#include "eip/send/read_replies.hpp"
#include "spi/deliveries.hpp"
#include "spi/producer_cache.hpp"

namespace drom {

class SendTargets;

struct SendOptions {
  std::optional<ExchangePattern> pattern;  // for this send only
  std::string variable_send;               // send this variable instead of the body
  std::string variable_receive;            // put the reply there and leave the message as it is
  std::string target;                      // the endpoint's key in SendTargets; empty: none
  std::shared_ptr<const Delivering> delivering;  // null: the send is no delivery
  bool relay_delivers = false;  // it is captured, so it is checked as the relay will send it
  const SendTargets* targets = nullptr;
  ReplyUse reply = ReplyUse::none;
  mutable bool has_warned = false;
  bool plain() const { return !pattern && variable_send.empty() && variable_receive.empty(); }
};

// Whether a send inside a transaction waits for the commit.
bool may_wait(const Producer& producer, const SendOptions& options);
// True if it does not wait all the same when its exchange is InOut.
bool may_ask(const Producer& producer, const SendOptions& options);

// Load time. Registers a send of the step that is being built, and sets `options.delivering`.
void note_written_send(Producer& producer, const Location& where, SendOptions& options,
                       BuildContext& context);
void note_computed_send(const std::string& uri, const std::vector<OptionText>& parameters,
                        const Location& where, SendOptions& options, BuildContext& context);
// The options of both, each behind `?` or `&`.
std::string written_query(const std::string& uri, const std::vector<OptionText>& parameters);

// True if the batch can go directly to the producer.
bool needs_nothing(const Batch& batch, const Producer& producer, const SendOptions& options);

// Sends one exchange. In a transaction, a producer with effects outside the database gets its copy
// after the commit, and a failure becomes the commit's result. The send is not deferred if InOut
// requests a reply, or the producer replies and InOnly does not decline it. A caller that has
// leased the producer passes `lease`.
async<> send(Exchange& exchange, Producer& producer, const SendOptions& options, Scope& scope,
             ProducerLease lease = nullptr);

// Stores the message in the variable `name` and its headers in further variables with Camel's
// names: header:name.Content-Type. Removes those of an earlier message.
void keep_in_variables(const std::string& name, Exchange& exchange, const EvalScope& scope);

// Declare and read the options common to both steps.
void add_send_options(ConfigSpec& spec);
SendOptions read_send_options(const Config& config, BuildContext& context);

}  // namespace drom
