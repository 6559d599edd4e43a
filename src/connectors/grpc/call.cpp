#include "connectors/grpc/call.hpp"

#include <grpc/byte_buffer_reader.h>
#include <grpc/grpc_security.h>
#include <grpc/support/alloc.h>

#include <cstring>

#include "net/http/wire/content_coding.hpp"

namespace drom::grpc {
namespace {

constexpr size_t kAnyRatio = 2000;  // deflate reaches 1032

grpc_slice slice_of(std::string_view bytes) {
  return grpc_slice_from_copied_buffer(bytes.data(), bytes.size());
}

std::string flatten(grpc_byte_buffer* buffer) {
  std::string out;
  out.reserve(grpc_byte_buffer_length(buffer));
  grpc_byte_buffer_reader reader;
  grpc_byte_buffer_reader_init(&reader, buffer);
  for (grpc_slice* part = nullptr; grpc_byte_buffer_reader_peek(&reader, &part);)
    out += view_of(*part);
  grpc_byte_buffer_reader_destroy(&reader);
  return out;
}

}  // namespace

std::string_view view_of(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

void append(Metadata& out, const grpc_metadata_array& received) {
  for (size_t i = 0; i < received.count; ++i)
    out.emplace_back(view_of(received.metadata[i].key), view_of(received.metadata[i].value));
}

// One batch of the library.
class Call::Operations final : public Operation {
 public:
  Operations(Call& call, unsigned parts) : call_(call.shared_from_this()), parts_(parts) {
    if (parts & kSend) add_send(call);
    if (parts & kRead) add_read(call);
    if (parts & kEnd) add_end(call);
  }
  ~Operations() override {
    for (const grpc_metadata& entry : metadata_) {
      grpc_slice_unref(entry.key);
      grpc_slice_unref(entry.value);
    }
    grpc_byte_buffer_destroy(out_);
    grpc_byte_buffer_destroy(in_);
    grpc_metadata_array_destroy(&initial_);
    grpc_metadata_array_destroy(&trailing_);
    grpc_slice_unref(text_);
    gpr_free(const_cast<char*>(cause_));
  }

  void submit(void* tag) {
    const grpc_call_error refused =
        grpc_call_start_batch(call_->handle_, list_.data(), count_, tag, nullptr);
    DROM_ASSERT(refused == GRPC_CALL_OK);
  }

  void completed(bool ok) override {
    Call& call = *call_;
    call.busy_ &= ~parts_;
    append(call.incoming, initial_);
    append(call.incoming, trailing_);
    if (in_) {
      call.message = flatten(in_);
      if (in_->data.raw.compression != GRPC_COMPRESS_NONE) inflate(call);
    } else if (parts_ & kRead) {
      call.drained_ = true;
      call.cut_ = !ok || grpc_call_failed_before_recv_message(call.handle_);
    }
    if (parts_ & kEnd) take_end(call);
    if (parts_ & kSend) {
      if (ok && out_) ++call.written_;
      if (!ok) call.closed_ = call.close_sent_ = true;
      call.start(kSend);
    }
    // The function can replace itself.
    if (const std::function<void()> tell = call.changed) tell();
  }

  void abandon() override { call_->cancel(); }

 private:
  grpc_op::grpc_op_data& add(grpc_op_type type) {
    list_[count_].op = type;
    return list_[count_++].data;
  }

  void add_send(Call& call) {
    if (!(call.begun_ & kSend)) {
      for (const auto& [name, value] : call.outgoing)
        metadata_.push_back({slice_of(name), slice_of(value), {}});
      add(GRPC_OP_SEND_INITIAL_METADATA).send_initial_metadata = {
          metadata_.size(), metadata_.data(), {}};
    }
    if (!call.unsent_.empty()) {
      grpc_slice bytes = slice_of(call.unsent_.front());
      call.unsent_.pop_front();
      out_ = grpc_raw_byte_buffer_create(&bytes, 1);
      grpc_slice_unref(bytes);
      add(GRPC_OP_SEND_MESSAGE).send_message.send_message = out_;
    }
    if (!call.closed_ || !call.unsent_.empty()) return;
    call.close_sent_ = true;
    if (call.client_) {
      add(GRPC_OP_SEND_CLOSE_FROM_CLIENT);
    } else {
      text_ = slice_of(call.status_.text);
      add(GRPC_OP_SEND_STATUS_FROM_SERVER).send_status_from_server = {
          0, nullptr, call.status_.code, call.status_.text.empty() ? nullptr : &text_};
    }
  }

  void add_read(const Call& call) {
    if (call.client_ && !(call.begun_ & kRead))
      add(GRPC_OP_RECV_INITIAL_METADATA).recv_initial_metadata = {&initial_};
    add(GRPC_OP_RECV_MESSAGE).recv_message = {&in_};
  }

  void add_end(const Call& call) {
    if (call.client_)
      add(GRPC_OP_RECV_STATUS_ON_CLIENT).recv_status_on_client = {&trailing_, &code_, &text_,
                                                                  &cause_};
    else
      add(GRPC_OP_RECV_CLOSE_ON_SERVER).recv_close_on_server = {&cancelled_};
  }

  // The library would inflate the whole message before it checks the size.
  void inflate(Call& call) const {
    const std::string packed = *std::exchange(call.message, std::string());
    const char* const coding = in_->data.raw.compression == GRPC_COMPRESS_GZIP ? "gzip" : "deflate";
    const http::Decoded outcome =
        http::decode_content(coding, packed, {call.message_max_, kAnyRatio}, *call.message);
    if (outcome == http::Decoded::ok) return;
    call.message.reset();
    call.unreadable_ = call.drained_ = call.cut_ = call.closed_ = call.close_sent_ = true;
    call.status_ =
        outcome == http::Decoded::too_large
            ? Status{GRPC_STATUS_RESOURCE_EXHAUSTED, "a message is larger than maxMessageSize"}
            : Status{GRPC_STATUS_INTERNAL, "a message cannot be inflated"};
    grpc_call_cancel_with_status(call.handle_, call.status_.code, call.status_.text.c_str(),
                                 nullptr);
  }

  void take_end(Call& call) const {
    call.ended_ = true;
    if (call.client_ && !call.unreadable_)
      call.status_ = received_status();
    else if (cancelled_ && call.status_.ok())
      call.status_ = {GRPC_STATUS_CANCELLED, "the client has cancelled the call"};
    --call.counts_.open;
    ++call.counts_.ended[call.status_.code];
  }

  Status received_status() const {
    uint32_t number = 0;  // a peer can send any number
    std::memcpy(&number, &code_, sizeof number);
    Status out{number > GRPC_STATUS_UNAUTHENTICATED ? GRPC_STATUS_UNKNOWN : code_,
               std::string(view_of(text_))};
    // The text alone proves nothing: a server can pass on the error of its own call.
    out.unsent = out.code == GRPC_STATUS_UNAVAILABLE && cause_ &&
                 !std::strstr(cause_, "Error received from peer") &&
                 (out.text.starts_with("failed to connect to all addresses") ||
                  out.text.starts_with("DNS resolution failed"));
    return out;
  }

  std::shared_ptr<Call> call_;
  unsigned parts_;
  std::array<grpc_op, 6> list_{};
  size_t count_ = 0;
  std::vector<grpc_metadata> metadata_;
  grpc_byte_buffer* out_ = nullptr;
  grpc_byte_buffer* in_ = nullptr;
  grpc_metadata_array initial_{}, trailing_{};
  grpc_status_code code_ = GRPC_STATUS_UNKNOWN;
  grpc_slice text_{};
  const char* cause_ = nullptr;
  int cancelled_ = 0;
};

Call::Call(Queue& queue, grpc_call* handle, Side side, std::shared_ptr<void> origin,
           Tally::Calls& counts, size_t message_max)
    : queue_(queue),
      handle_(handle),
      client_(side == Side::client),
      origin_(std::move(origin)),
      counts_(counts),
      message_max_(message_max) {
  ++counts_.open;
}

Call::~Call() { grpc_call_unref(handle_); }

void Call::start(unsigned parts) {
  parts &= ~(busy_ | (begun_ & kEnd));
  if (close_sent_ || ended_ || (unsent_.empty() && !closed_)) parts &= ~unsigned{kSend};
  if (drained_ || message) parts &= ~unsigned{kRead};
  if (parts == 0) return;
  auto operations = std::make_unique<Operations>(*this, parts);
  busy_ |= parts;
  begun_ |= parts;
  Operations& batch = *operations;
  const auto submit = [&batch, tag = queue_.expect(std::move(operations))] { batch.submit(tag); };
  client_ ? queue_.submit_soon(submit) : submit();
}

void Call::write(std::string bytes) {
  ++queued_;
  if (!closed()) unsent_.push_back(std::move(bytes));
}

void Call::close(Status status) {
  if (closed()) return;
  closed_ = true;
  status_ = std::move(status);
}

void Call::finish(Status status) {
  close(std::move(status));
  start(kSend);
}

void Call::cancel(grpc_status_code code) {
  closed_ = close_sent_ = true;
  if (!ended_) grpc_call_cancel_with_status(handle_, code, "the call was given up", nullptr);
}

std::string Call::peer_subject() const {
  grpc_auth_context* const context = grpc_call_auth_context(handle_);
  grpc_auth_property_iterator all =
      grpc_auth_context_find_properties_by_name(context, GRPC_X509_SUBJECT_PROPERTY_NAME);
  const grpc_auth_property* const subject = grpc_auth_property_iterator_next(&all);
  std::string out = subject ? std::string(subject->value, subject->value_length) : "";
  grpc_auth_context_release(context);
  return out;
}

}  // namespace drom::grpc
