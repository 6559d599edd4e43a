// The one place where Beast's own code is compiled (BOOST_BEAST_SEPARATE_COMPILATION). The
// benchmarks use it, and programs that link the library can.
#include <boost/beast/src.hpp>
