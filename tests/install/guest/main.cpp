// A program with a locale and Asio code of its own. It prints what routes make of numbers and dates.
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <drom/embedded.hpp>
#include <iostream>

int main() try {
  using namespace drom;
  boost::asio::io_context own;
  own.post([] { std::cout << boost::asio::ip::address::from_string("127.0.0.1") << '\n'; });
  own.run();

  std::locale::global(std::locale(""));
  Embedded engine;
  Routes& routes = engine.app().routes();
  const auto from = [&](int number) -> Steps& {
    return routes.from("direct:" + std::to_string(number));
  };
  from(0).unmarshal_json().sort(body());
  from(1).set_body(Expr("lua", "return tostring(19.99 * 2) .. string.format(' %.1f', 1.5)"));
  from(2).set_body(Expr("lua", "for i = 1, 2000000 do end return tostring(19.99 * 2)"));
  from(3).set_body(
      Expr("jq", R"("1 May 2020" | strptime("%d %B %Y") | mktime | strftime("%A %B"))"));
  from(4).set_body(Expr("jq", R"([tostream] | length | strftime("%B"))"));
  from(5).set_body(constant("<a>1.25</a>")).set_body(Expr("xpath", "concat(/a * 2, '')"));
  from(6).process([](const Value&) { return std::to_string(1.5); });
  engine.start().value();
  for (int i = 0; i <= 6; ++i)
    std::cout
        << engine.send("direct:" + std::to_string(i), "[2.9,2.5]").get().reply<Value>().to_text()
        << '\n';
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
