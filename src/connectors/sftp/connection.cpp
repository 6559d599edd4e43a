#include "connectors/sftp/connection.hpp"

namespace drom::sftp {

Result<void> Connection::open(credentials::Credential who) {
  lane_thread_ = std::this_thread::get_id();
  who_ = std::move(who);
  down_.reset();
  if (connected()) return {};
  Result<ClientPtr> made = Client::connect(settings_, who_);
  if (made) {
    client_ = std::move(*made);
    return {};
  }
  down_ = made.error();
  down_->kind = ErrorKind::not_connected;  // so that the caller comes back with a new credential
  return made.error();
}

Result<ClientPtr> Connection::client() {
  used_at_ = ticks_;
  if (!down_ && !connected()) (void)open(who_);  // sets down_
  if (down_) return *down_;
  run_clean_ups();
  keep_markers();
  return client_;
}

Result<Reply> Connection::call(const Request& request, Type expected) {
  const Result<ClientPtr> session = client();
  return session ? (*session)->call(request, expected) : session.error();
}

Result<Reply> Connection::ask(const Request& request, Type expected, ClientPtr* used) {
  for (bool again = false;; again = true) {
    const Result<ClientPtr> session = client();
    if (!session) return session.error();
    Result<Reply> reply = (*session)->call(request, expected);
    if (used) *used = *session;
    if (!(*session)->broken()) return reply;
    if (!again) continue;
    down_ = reply.error();
    return reply;
  }
}

Result<std::optional<Attributes>> Connection::attributes_of(const std::string& path, Type how) {
  ClientPtr session;
  Result<Reply> reply = ask(Request(how, path), Type::attributes, &session);
  if (!reply && reply.error().type == "ENOENT") return std::optional<Attributes>();
  if (!reply) return failed_to("look at", path, reply.error());
  const std::optional<Attributes> out = reply->attributes();
  if (reply->damaged()) return session->malformed();
  return out;
}

// Not repeated, because a sender can have used the name again.
Result<void> Connection::remove(const std::string& path) {
  const Result<Reply> reply = call(Request(Type::remove, path));
  if (reply || reply.error().type == "ENOENT") return {};
  return failed_to("delete", path, reply.error());
}

void Connection::clean_up(std::function<void(Connection&)> work) {
  if (lane_thread_ == std::this_thread::get_id() && connected()) return work(*this);
  const std::lock_guard lock(mutex_);
  clean_ups_.push_back(std::move(work));
}

void Connection::run_clean_ups() {
  std::unique_lock lock(mutex_);
  const auto due = std::exchange(clean_ups_, {});
  lock.unlock();
  for (const auto& work : due) work(*this);
}

void Connection::keep_markers() {
  const uint64_t now = ticks_;
  if (std::exchange(renewed_at_, now) != now) markers_.renew();
}

void Connection::maintain() {
  down_.reset();
  keep_markers();
  if (!connected()) return;
  run_clean_ups();
  // An open file has its own reference.
  if (settings_.disconnects && used_at_ + 1 < ticks_) client_.reset();
}

void Connection::close() {
  if (connected()) run_clean_ups();
  client_.reset();
}

}  // namespace drom::sftp
