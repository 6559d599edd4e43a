// The bean drom.paging, and the way through the pages that it describes. No I/O; event loop thread.
#pragma once

#include <set>

#include "drom/spi/build_context.hpp"
#include "net/http/wire/url.hpp"

namespace drom::http {

inline constexpr std::string_view kPagingOption = "paging";

struct Paging {
  enum class By : uint8_t { link, url, cursor, page, offset };

  By by = By::link;
  ExpressionPtr items, next, has_more;  // null: none
  std::string parameter;
  size_t pages_max = 0;
  bool items_optional = false;
  bool replaces_host = false;
  bool whole_pages = false;
};

void register_paging_bean(Registry& registry);
// The bean that the parameter `paging` names. Null: there is no such parameter, or no such bean
// at all, and it is part of the query. Errors: config.
Result<const Paging*> find_paging(const Config& config, BuildContext& context);

// An attachment: the path and query that the request has in place of those of its endpoint.
struct PagePath {
  std::string path;
};

// The position in one list.
class PageWalk {
 public:
  // `paging` outlives the walk.
  PageWalk(const Paging& paging, Url first);

  size_t pages() const { return visited_.size(); }
  bool ended() const { return ended_; }
  // The request for the next page. Errors: rejected (another host, a loop, too many pages).
  Result<PagePath> advance();
  // Takes the answer to that request, and returns the parts of the page. Errors: data, rejected.
  Result<List> read(Exchange& answer, const EvalScope& scope);

 private:
  Result<List> items_of(const Exchange& answer, const EvalScope& scope) const;
  Result<std::string> find_next(const Exchange& answer, const List& items, const EvalScope& scope);

  const Paging* paging_;
  Url url_;           // of the last request
  std::string next_;  // a URL, a cursor or a number
  bool ended_ = false;
  std::set<uint64_t> visited_;  // hashes of paths
  uint64_t last_items_ = 0;     // a hash
};

}  // namespace drom::http
