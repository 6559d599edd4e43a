#include "connectors/aws2_sqs/destination.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "net/aws/names.hpp"

namespace drom::sqs {
namespace {

constexpr size_t kQueueNameMax = 80;
constexpr size_t kTopicNameMax = 256;

Result<Address> checked(Address address, const std::string& kind, size_t length_max) {
  std::string_view stem = address.name;
  if (address.is_fifo()) stem.remove_suffix(std::string_view(".fifo").size());
  const auto allowed = [](char c) { return is_letter_or_digit(c, "_-"); };
  if (!stem.empty() && address.name.size() <= length_max && std::ranges::all_of(stem, allowed))
    return address;
  return Error(
      ErrorKind::config,
      "'" + valid_utf8(address.name.substr(0, kQueueNameMax)) + "' is not the name of a " + kind,
      "a name has up to " + std::to_string(length_max) +
          " letters, digits, _ and -, and can end with .fifo");
}

}  // namespace

Result<Address> parse_queue(std::string_view text) {
  Address out{std::string(text)};
  if (aws::is_arn(text)) {
    const Result<aws::Arn> arn = aws::parse_arn(text, "sqs");
    if (!arn) return arn.error();
    out = {arn->resource, arn->account, arn->region};
  } else if (text.starts_with("https://") || text.starts_with("http://")) {
    const std::string_view rest = text.substr(text.find("//") + 2);
    const std::string_view path = rest.substr(0, rest.rfind('/'));
    if (!path.contains('/'))
      return Error(ErrorKind::config, "the URL of the queue lacks the account or the name",
                   "write https://sqs.REGION.amazonaws.com/ACCOUNT/NAME");
    out = {std::string(rest.substr(path.size() + 1)), std::string(path.substr(path.rfind('/') + 1)),
           aws::region_in_host(rest.substr(0, rest.find_first_of(":/"))), std::string(text)};
  }
  return checked(std::move(out), "queue", kQueueNameMax);
}

Result<Address> parse_topic(std::string_view text) {
  Address out{std::string(text)};
  if (aws::is_arn(text)) {
    const Result<aws::Arn> arn = aws::parse_arn(text, "sns");
    if (!arn) return arn.error();
    out = {arn->resource, arn->account, arn->region, std::string(text)};
  }
  return checked(std::move(out), "topic", kTopicNameMax);
}

std::optional<size_t> entry_index(std::string_view id, size_t count) {
  const auto index = static_cast<size_t>(Value(id).to_int().value_or(-1));
  return index < count ? std::optional(index) : std::nullopt;
}

async<Result<void>> Destination::find() {
  Result<std::string> handle = co_await look_up();
  if (!handle) co_return handle.error();
  if (handle->empty())
    co_return Error(ErrorKind::transient,
                    "the answer about '" + address_.name + "' has no address");
  handle_ = std::move(*handle);
  missing_ = false;
  co_return Result<void>();
}

async<> Destination::send(const Entries& entries) {
  const Result<void> sent = co_await try_batch(entries);
  if (sent || sent.error().kind != ErrorKind::rejected || entries.size() == 1) co_return;
  // One bad entry can make AWS refuse the whole request.
  for (Entry* const entry : entries) {
    const Entries alone(1, entry);
    [[maybe_unused]] const Result<void> noted_in_entry = co_await try_batch(alone);
  }
}

async<Result<void>> Destination::try_batch(const Entries& entries) {
  for (Entry* const entry : entries) entry->failure.reset();
  const Result<void> sent = co_await send_batch(entries);
  if (!sent && aws::is_missing_resource(sent.error())) missing_ = true;
  for (Entry* const entry : entries) {
    if (!sent)
      entry->failure = sent.error();
    else if (entry->id.empty() && !entry->failure)
      entry->failure = Error(ErrorKind::transient, "the answer of AWS omits the message");
  }
  co_return sent;
}

}  // namespace drom::sqs
