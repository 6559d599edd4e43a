// Which headers pass between a route's caller and the services that it calls. A step's own headers
// always do. Immutable after the load; any thread.
#pragma once

#include "drom/config/config.hpp"
#include "drom/model/headers.hpp"

namespace drom {

// For a step that gives the message the document of another system. That is no error response, so
// it must not get the status of an earlier call that has failed.
void forget_failed_status(Headers& headers);

class PassedHeaders {
 public:
  // The options forwardHeaders and returnHeaders of a target.
  static std::vector<OptionSpec> options();

  // A header of a message that was stored when all headers were forwarded by default.
  static constexpr std::string_view kForwardsAll = "drom.forwardsAll";

  PassedHeaders() = default;  // all pass
  // For a proxy, all pass unless the option is written.
  PassedHeaders(const Config& config, bool is_proxy);

  // The rules for the request of a message with these headers.
  const PassedHeaders& for_request(const Headers& headers) const;

  enum class Forward : uint8_t {
    no,
    by_nature,  // if the rules for private headers allow it
    yes,
  };
  // For a header that was received. `own_body`: the request has the body that came with it.
  Forward forwards(const Headers::Entry& header, bool own_body) const {
    return forwarded_.is_only_all() ? Forward::by_nature : forwards_chosen(header, own_body);
  }

  // Before a further response, whose reader must not get the ETag of the earlier one.
  void forget_earlier(Headers& headers) const;
  // Adds a field or the status of a response. One that is not returned becomes local: steps can read
  // it, and nothing sends it.
  void take(Headers& headers, std::string_view name, Value value) const {
    if (returned_.all) return headers.set(name, std::move(value), HeaderOrigin::answer);
    take_chosen(headers, name, std::move(value));
  }

 private:
  struct Names {
    bool all = true;
    std::vector<std::string> whole, prefixes;

    static Names read(const Config& config, const char* option, bool is_proxy);
    bool is_only_all() const { return all && whole.empty(); }
    bool has(std::string_view name) const;
    bool matches(std::string_view name) const;
  };
  Forward forwards_chosen(const Headers::Entry& header, bool own_body) const;
  void take_chosen(Headers& headers, std::string_view name, Value value) const;

  Names forwarded_, returned_;
  bool names_forwarded_ = false;  // the option is written
};

}  // namespace drom
