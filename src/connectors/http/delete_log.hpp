// What has become of the recent DELETE requests of a shard, by their URL. It tells whether a 404 can
// be the result of an earlier request. Event loop thread only.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

namespace drom::http {

class DeleteLog {
 public:
  // `may_have_acted` is false if the server has refused the request.
  void note(const std::string& url, bool may_have_acted) {
    if (recent_.size() >= kUrlsMax) older_ = std::exchange(recent_, {});
    recent_[std::hash<std::string>()(url)] = may_have_acted;
  }
  // For a request that has found nothing. `url` is empty unless the request ends a stored message,
  // which can have been sent in an earlier run.
  bool is_repeat(const std::string& url, bool retried, bool redelivered) {
    if (url.empty()) return retried;
    const bool repeat = retried || may_have_acted(url).value_or(redelivered);
    note(url, repeat);
    return repeat;
  }

  // The status follows.
  static constexpr const char* kFirstMissHint =
      "this DELETE is no repeat, so check its URL; if the resource can be gone already, write "
      "okStatusCodeRange=200-299,";

 private:
  std::optional<bool> may_have_acted(const std::string& url) const {
    for (const Urls* const urls : {&recent_, &older_})
      if (const auto found = urls->find(std::hash<std::string>()(url)); found != urls->end())
        return found->second;
    return std::nullopt;
  }

  using Urls = std::unordered_map<size_t, bool>;
  static constexpr size_t kUrlsMax = 16'384;

  Urls recent_;
  Urls older_;
};

}  // namespace drom::http
