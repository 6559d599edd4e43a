// The results of `drom prove` for people, as JSON and for JUnit. Pure.
#pragma once

#include "prove/proof.hpp"
#include "testing/junit.hpp"

namespace drom::prove {

class Report {
 public:
  // Returns the text for this proof. A finding that an earlier one has told is only named.
  std::string add(const Scenario& scenario, const Proof& proof, double seconds);
  // The steps that were not reached, the assumptions, and the sums.
  std::string ending() const;
  std::string json() const;
  const std::vector<JunitCase>& cases() const { return cases_; }

  size_t faults() const { return faults_.size(); }
  size_t trials() const { return trials_; }
  size_t unproved() const { return unproved_; }

 private:
  std::vector<std::string> unreached() const;
  std::vector<std::string> assumptions() const;
  std::vector<std::string> stale_acceptances() const;

  List proofs_;
  std::vector<JunitCase> cases_;
  std::set<std::string> faults_, accepted_, assumptions_;
  std::map<std::tuple<std::string, int64_t, std::string>, bool> steps_;  // by file, line and text
  std::map<std::string, bool> acceptances_;                              // by place: it is used
  size_t trials_ = 0, unproved_ = 0;
};

}  // namespace drom::prove
