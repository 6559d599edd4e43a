// What the connection and its links need of each other. Private to this layer. Event loop thread
// only.
#pragma once

#include "net/amqp/link.hpp"

struct pn_condition_t;
struct pn_data_t;
struct pn_delivery_t;
struct pn_session_t;

namespace drom::amqp {

// The first value; null if there is none or it exceeds the limits of decode().
Data read_data(pn_data_t* from);
void write_data(const Data& data, pn_data_t* into);
Condition read_condition(pn_condition_t* from);

class Engine {
 public:
  virtual ~Engine() = default;
  // Processes Proton's events and output, after the running handler has returned.
  virtual void flush() = 0;
  // The bytes that Proton and the socket have not written yet.
  virtual size_t backlog() const = 0;
  // An answer that was due since `began` has not come. True if that has ended the connection.
  virtual bool end_if_silent(SteadyTime began) = 0;
  virtual Clock& real_clock() = 0;
  virtual size_t& awaited_answers() = 0;
};

// The context of a Proton link, as long as its user holds it.
class EngineLink : public Link {
 public:
  virtual bool attached() const = 0;
  virtual void on_attach() = 0;
  virtual void on_delivery(pn_delivery_t* delivery) = 0;
  // Hands queued messages to Proton, as far as credit and backlog allow.
  virtual void transfer() = 0;
  virtual void fail(const Error& error) = 0;
  virtual const std::string& address() const = 0;
};

std::shared_ptr<EngineLink> open_link(std::shared_ptr<Engine> engine, pn_session_t* session,
                                      LinkOptions options);

}  // namespace drom::amqp
