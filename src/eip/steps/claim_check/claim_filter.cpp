#include "eip/steps/claim_check/claim_filter.hpp"

#include <algorithm>

namespace drom {

bool ClaimFilter::Parts::has(std::string_view header) const {
  return std::ranges::any_of(headers, [&](const NamePattern& one) { return one.matches(header); });
}

Result<ClaimFilter> ClaimFilter::parse(const std::vector<std::string>& rules) {
  ClaimFilter out;
  for (const std::string& rule : rules) {
    const std::string sign = rule.substr(0, rule.find_first_not_of("+-"));
    const std::string part = rule.substr(sign.size());
    Parts& parts = sign == "--" ? out.removed_ : sign == "-" ? out.excluded_ : out.included_;
    if (part == "body" || part == "*") parts.body = true;
    if (part == "body") continue;
    const bool all = part == "headers" || part == "*";
    if (!all && !part.starts_with("header:"))
      return Error(ErrorKind::config, "'" + rule + "' is no rule of a filter",
                   "write body, headers or header:PATTERN, with +, - or -- before it");
    Result<NamePattern> pattern = NamePattern::parse(all ? "*" : part.substr(part.find(':') + 1));
    if (!pattern) return std::move(pattern.error());
    parts.headers.push_back(std::move(*pattern));
  }
  if (!out.included_.body && out.included_.headers.empty())
    out.included_ = {true, {*NamePattern::parse("*")}};
  return out;
}

void ClaimFilter::restore(const Message& kept, Message& message) const {
  if (included_.body && !excluded_.body) {
    message.body = kept.body;
    message.answer = kept.answer;
  }
  for (const Headers::Entry& header : kept.headers) {
    const bool shadowed = kept.headers.find(header.first) != &header.second;
    if (!shadowed && included_.has(header.first) && !excluded_.has(header.first))
      message.headers.set(header.first, header.second, header.origin);
  }
  if (removed_.body) message.body = Value();
  message.headers.erase_if(
      [&](const Headers::Entry& header) { return removed_.has(header.first); });
}

}  // namespace drom
