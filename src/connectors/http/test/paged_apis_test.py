"""Paging through mocks of nine public APIs. Each names the documentation that it follows.
Argument: the program `drom`."""

import json
from urllib.parse import parse_qsl, urlsplit

from amqp_peer.case import PeerCase, main, trying
from http_mock import HttpMock

SIZE = 2


class Listing:
    """The request for one page of the ids from 0 to `count`."""

    def __init__(self, request, count):
        self.count, self.method = count, request.command
        self.url = f"http://{request.headers['Host']}{urlsplit(request.path).path}"
        self.query = dict(parse_qsl(urlsplit(request.path).query))
        self.body = json.loads(request.body) if request.headers["Content-Type"] == "application/json" else None

    def page(self, at):
        """The items, and the next position or None."""
        return [{"id": n} for n in range(at, min(at + SIZE, self.count))], at + SIZE if at + SIZE < self.count else None


def github_rest(call):
    """github/docs, content/rest/using-the-rest-api/using-pagination-in-the-rest-api.md: a single page has no header Link."""
    number = int(call.query.get("page", 1))
    items, more = call.page((number - 1) * SIZE)
    links = {"prev": number > 1 and number - 1, "next": more and number + 1, "first": number > 1 and 1}
    header = ", ".join(f'<{call.url}?page={page}>; rel="{relation}"' for relation, page in links.items() if page)
    return 200, items, {"link": header} if header else {}


def github_graphql(call):
    """github/docs, content/graphql/guides/using-pagination-in-the-graphql-api.md: the last page has an endCursor too."""
    assert call.method == "POST" and call.body["query"] == "query($after: String) {}" and call.body["variables"]["owner"] == "o"
    at = int(call.body["variables"].get("after", "Y3Vy-1==")[4:-2]) + 1
    items, more = call.page(at)
    info = {"endCursor": f"Y3Vy{items[-1]['id']}==" if items else None, "hasNextPage": bool(more), "hasPreviousPage": at > 0}
    return 200, {"data": {"repository": {"pullRequests": {"nodes": items, "pageInfo": info}}}}


def notion(call):
    """developers.notion.com/reference/pagination: start_cursor is an optional text."""
    assert call.method == "POST" and call.body["page_size"] == SIZE and not call.query
    items, more = call.page(int(call.body.get("start_cursor", "c-0").removeprefix("c-")))
    return 200, {"object": "list", "results": items, "next_cursor": more and f"c-{more}", "has_more": bool(more)}


def hubspot(call):
    """developers.hubspot.com/docs/api-reference, the search of CRM objects: `after` is a text, here of digits."""
    after = call.body.get("after", "0")
    assert call.method == "POST" and call.body["filterGroups"] == [] and isinstance(after, str)
    items, more = call.page(int(after))
    return 200, {"total": call.count, "results": items} | ({"paging": {"next": {"after": str(more)}}} if more else {})


def elasticsearch(call):
    """elastic.co/docs/reference/elasticsearch/rest-apis/paginate-search-results: search_after is the list `sort` of the last hit."""
    date, _ = call.body.get("search_after", [2**62 - 1, ""])
    items, _ = call.page(date - 2**62 + 1)
    return 200, {"hits": {"hits": [item | {"sort": [2**62 + item["id"], "a"]} for item in items]}}


def stripe(call):
    """docs.stripe.com/api/pagination: the cursor is the id of the last object."""
    items, more = call.page(int(call.query.get("starting_after", -1)) + 1)
    return 200, {"object": "list", "url": "/v1/customers", "has_more": bool(more), "data": items}


def slack(call):
    """docs.slack.dev/apis/web-api/pagination: the cursor is in response_metadata; here the last one is empty."""
    items, more = call.page(int(call.query.get("cursor", "dX+0=")[3:-1]))
    return 200, {"ok": True, "members": items, "response_metadata": {"next_cursor": f"dX+{more}=" if more else ""}}


def graph(call):
    """microsoftgraph/microsoft-graph-docs-contrib, concepts/paging.md: a page can be empty, and the last one has no link."""
    items, more = call.page(int(call.query["$skiptoken"])) if "$skiptoken" in call.query else ([], "0" if call.count else None)
    return 200, {"value": items} | ({"@odata.nextLink": f"{call.url}?$top={SIZE}&$skiptoken={more}"} if more else {})


def spring(call):
    """docs.spring.io/spring-data/rest/reference/paging-and-sorting.html: pages count from 0, and the links are URI templates."""
    number = int(call.query["page"])
    items, more = call.page(number * SIZE)
    links = {"self": {"href": call.url + "{&sort,page,size}", "templated": True}}
    if more:
        links["next"] = {"href": f"{call.url}?page={number + 1}&size={SIZE}{{&sort}}", "templated": True}
    page = {"size": SIZE, "totalElements": call.count, "totalPages": -(-call.count // SIZE), "number": number}
    return 200, {"_links": links, "_embedded": {"people": items}, "page": page}


def cursor(items, following, **more):
    return {"by": "cursor", "items": f"${{body.{items}}}", "next": f"${{body.{following}}}", **more}


PULLS = "data.repository.pullRequests"
# The bean, the query and the body of the request.
APIS = {
    github_rest: ({"by": "link"}, "", None),
    github_graphql: (cursor(f"{PULLS}.nodes", f"{PULLS}.pageInfo.endCursor", bodyField="variables.after",
                            hasMore=f"${{body.{PULLS}.pageInfo.hasNextPage}}"),
                     "", {"query": "query($after: String) {}", "variables": {"owner": "o"}}),
    notion: (cursor("results", "next_cursor", bodyField="start_cursor", hasMore="${body.has_more}"), "", {"page_size": SIZE}),
    hubspot: (cursor("results", "paging.next.after", bodyField="after"), "", {"filterGroups": []}),
    elasticsearch: (cursor("hits.hits", "hits.hits[last].sort", bodyField="search_after"), "", {"sort": ["date", "name"]}),
    stripe: (cursor("data", "data[last].id", parameter="starting_after", hasMore="${body.has_more}"), "", None),
    slack: (cursor("members", "response_metadata.next_cursor"), "", None),
    graph: ({"by": "url", "items": "${body.value}", "next": "${body['@odata.nextLink']}"}, "", None),
    spring: ({"by": "page", "items": "${body._embedded.people}", "hasMore": "${body._links.next} != null"}, "&page=0", None),
}
# A mistake in each bean.
MISTAKES = {
    github_rest: {"by": "page"}, github_graphql: {"hasMore": "${body.data.pageInfo.hasNextPage}"}, notion: {"next": "${body.cursor}"},
    hubspot: {"next": "${body.paging.after}"}, elasticsearch: {"bodyField": "after"}, stripe: {"hasMore": "${body.hasMore}"},
    slack: {"next": "${body.next_cursor}"}, graph: {"next": "${body.nextLink}"}, spring: {"hasMore": "${body.next} != null"},
}


class PagedApis(PeerCase):
    def begin(self, changes):
        by_path = {"/" + api.__name__: api for api in APIS}
        mock = self.enterContext(HttpMock(lambda request: by_path[urlsplit(request.path).path](Listing(request, self.count))))
        beans, routes = [], []
        for api, (bean, query, sent) in APIS.items():
            name = api.__name__
            beans.append({"name": name, "type": "drom.paging", "properties": bean | changes.get(api, {})})
            steps = [{"removeHeaders": "*"}, {"setBody": {"json": sent} if sent else {"constant": ""}},
                     {"to": f"{mock.url}/{name}?paging=#{name}{query}"}, {"marshal": {"json": {}}}]
            routes.append(trying(name, *steps))
        self.start({"beans": beans}, *routes)

    def test_each_gives_all_items_without_a_guess(self):
        self.begin({})
        for api in APIS:
            for self.count in 0, 1, SIZE, 2 * SIZE, 2 * SIZE + 1:  # noqa: B020 (the mock reads it)
                with self.subTest(api.__name__, count=self.count):
                    answer = self.post("/" + api.__name__)[1]
                    self.assertRegex(answer, r"^\[")
                    self.assertEqual([item["id"] for item in json.loads(answer)], list(range(self.count)))

    def test_a_mistake_in_each_bean_is_noticed(self):
        self.count = 2 * SIZE + 1
        self.begin(MISTAKES)
        for api in APIS:
            with self.subTest(api.__name__):
                before = self.metric("drom_guesses_total")
                answer = self.post("/" + api.__name__)[1]
                if answer.startswith("["):  # a mistake that can be right only warns
                    self.assertGreater(self.metric("drom_guesses_total"), before)
                else:
                    self.assertRegex(answer, r"^(data: E0801|data: E0812|data: .*there is more|rejected: .*a loop)")


if __name__ == "__main__":
    main()
