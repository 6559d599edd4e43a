// While it lives, this thread has the locale "C". For calls of C libraries that read or write numbers and dates:
// a program around the engine can have set any other.
#pragma once

#include <clocale>

namespace drom {

class CLocale {
 public:
  CLocale() = default;
  ~CLocale() { uselocale(before_); }
  CLocale(const CLocale&) = delete;
  CLocale& operator=(const CLocale&) = delete;

 private:
  static locale_t plain() {
    static auto* const made = newlocale(LC_ALL_MASK, "C", nullptr);
    return made;
  }

  locale_t before_ = uselocale(plain());
};

}  // namespace drom
