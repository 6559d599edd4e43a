// drom_proxy PORT SERVER_PORT MS: the campaigns' proxy on 127.0.0.1, which delays each direction by MS.
#include <unistd.h>

#include <cstdio>
#include <string>

#include "chaos/fault_proxy.hpp"

int main(int count, char** arguments) {
  using namespace drom::chaos;
  if (count != 4) return 64;
  const auto number = [&](int i) { return static_cast<uint16_t>(std::stoi(arguments[i])); };
  FaultProxy proxy(number(2), number(1));
  if (number(3) > 0) proxy.set({ProxyMode::delay, std::chrono::milliseconds(number(3))});
  std::puts("listening");
  static_cast<void>(std::fflush(stdout));
  pause();
}
