// Lets g++ programs link with a libdrom built by clang. The compilers mangle six Asio functions
// differently, and the library has only its own compiler's symbols. A g++ translation unit that
// includes the engine defines them for the program, as boost/asio/impl/any_io_executor.ipp does.
#pragma once

#include <boost/asio/awaitable.hpp>

#if defined(__GNUC__) && !defined(__clang__)
namespace boost::asio {

template <>
[[gnu::used]] inline any_io_executor any_io_executor::require(
    const execution::blocking_t::never_t& property, int) const {
  return static_cast<const base_type&>(*this).require(property);
}

template <>
[[gnu::used]] inline any_io_executor any_io_executor::prefer(
    const execution::blocking_t::possibly_t& property, int) const {
  return static_cast<const base_type&>(*this).prefer(property);
}

template <>
[[gnu::used]] inline any_io_executor any_io_executor::prefer(
    const execution::outstanding_work_t::tracked_t& property, int) const {
  return static_cast<const base_type&>(*this).prefer(property);
}

template <>
[[gnu::used]] inline any_io_executor any_io_executor::prefer(
    const execution::outstanding_work_t::untracked_t& property, int) const {
  return static_cast<const base_type&>(*this).prefer(property);
}

template <>
[[gnu::used]] inline any_io_executor any_io_executor::prefer(
    const execution::relationship_t::fork_t& property, int) const {
  return static_cast<const base_type&>(*this).prefer(property);
}

template <>
[[gnu::used]] inline any_io_executor any_io_executor::prefer(
    const execution::relationship_t::continuation_t& property, int) const {
  return static_cast<const base_type&>(*this).prefer(property);
}

}  // namespace boost::asio
#endif
