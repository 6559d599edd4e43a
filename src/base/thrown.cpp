#include "base/thrown.hpp"

#include <cxxabi.h>

#include <algorithm>
#include <cstdlib>
#include <span>
#include <typeinfo>
#include <vector>

namespace drom {
namespace {

// Keeps the names apart from Java's classes and the codes of servers.
constexpr std::string_view kCppType = "C++;";

// "C++;std::invalid_argument;std::logic_error;std::exception;", by the Itanium ABI.
std::string class_chain(const std::type_info* thrown) {
  std::string out(kCppType);
  std::vector<const std::type_info*> classes = {thrown};
  for (size_t i = 0; thrown && i < classes.size(); ++i) {
    const std::unique_ptr<char, decltype(&std::free)> name(
        abi::__cxa_demangle(classes[i]->name(), nullptr, nullptr, nullptr), std::free);
    out.append(name ? name.get() : classes[i]->name()) += ';';
    if (const auto* const single = dynamic_cast<const abi::__si_class_type_info*>(classes[i]))
      classes.push_back(single->__base_type);
    else if (const auto* const several =
                 dynamic_cast<const abi::__vmi_class_type_info*>(classes[i]))
      for (const auto& base : std::span(&several->__base_info[0], several->__base_count))
        classes.push_back(base.__base_type);
  }
  return out;
}

}  // namespace

Error caught_error(std::string_view lead) {
  Error out(ErrorKind::bug, std::string(lead));
  try {
    throw;
  } catch (const Error& error) {
    return error;
  } catch (const Error::Exception& raised) {
    return raised.error;
  } catch (const std::exception& other) {
    out.what.append(": ").append(other.what());
  } catch (...) {
    out.what += ": something that is no std::exception";
  }
  out.type = class_chain(abi::__cxa_current_exception_type());
  return out;
}

std::optional<int> class_distance(std::string_view name, const Error& error) {
  const std::string_view chain = error.type;
  if (!chain.starts_with(kCppType)) return std::nullopt;
  const std::string last = std::string(name) + ';';
  const size_t at = std::min(chain.find(";" + last), chain.find("::" + last));
  if (at == std::string_view::npos) return std::nullopt;
  return static_cast<int>(std::ranges::count(chain.substr(0, at + 1), ';')) - 1;
}

}  // namespace drom
