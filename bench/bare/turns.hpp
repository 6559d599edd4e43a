// With the argument `turns`, a benchmark leaves the rounds to `./dev bench peers`.
#pragma once

#include <iostream>
#include <string>
#include <string_view>

namespace drom::bench {

inline bool takes_turns(int argc, char** argv) {
  return argc > 1 && std::string_view(argv[1]) == "turns";
}

// Answers each line `route` or `bare` of the input with the rate of one round.
template <class Route, class Bare>
void take_turns(Route route, Bare bare) {
  for (std::string side; std::getline(std::cin, side);)
    std::cout << (side == "route" ? route() : bare()) << '\n' << std::flush;
}

}  // namespace drom::bench
