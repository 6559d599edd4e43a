// Results as JUnit XML, which CI servers show.
#pragma once

#include <string>
#include <vector>

namespace drom {

struct JunitCase {
  std::string file;  // cases of one file are one suite
  std::string name;
  double seconds = 0;
  std::vector<std::string> failures = {};  // the first line of each is its message
  std::string error = {};                  // it could not run
  std::string output = {};
};

// Since any moment, for the duration of a case.
double real_seconds();

// Any bytes in the texts give a well-formed document.
std::string junit_xml(const std::vector<JunitCase>& cases);

}  // namespace drom
