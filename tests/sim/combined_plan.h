// Plan: the options, settings, shapes and features that one seed of the combined simulation has drawn.
//
// Always holds
//   - combined_plan.cc is the only list of dimensions. Table options and node settings need nothing but their line there
//   - a first draw depends only on the seed and the dimension's name, so a new dimension leaves the others as they were
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/env/rng.h"

namespace ringlet::sim::combined {

enum class Scope : uint8_t {
  option,   // of the table, as CQL
  setting,  // of each node, as TOML
  scene,    // read by the writers or by a feature
};

inline constexpr const char* kUnset = "-";  // the option or setting is not given, or the feature is off

struct Dimension {
  Scope scope;
  std::string name;
  std::vector<std::string> values;  // one that is listed twice is drawn twice as often
  std::string needs = {};           // it has an effect only while that dimension is set
};
const std::vector<Dimension>& dimensions();

// The table options and node settings that are not drawn, each with the reason.
const std::map<std::string, std::string>& left_out(Scope scope);

class Plan {
 public:
  // RINGLET_COMBINED_SET="name=value;name=value" fixes dimensions, to shrink a failure.
  explicit Plan(uint64_t seed);

  // A setting is named as its flag, with two dashes.
  const std::string& operator[](const std::string& name) const { return values_.at(name); }
  bool has(const std::string& name) const { return (*this)[name] != kUnset; }
  // The first number in the value, or the first one after `key`; 0 if there is none.
  int64_t number(const std::string& name, const std::string& key = "") const;

  // Draws one dimension of the scope again, and returns its name. Only a setting can become unset.
  const std::string& redraw(Scope scope, Rng& dice);

  std::string table_options() const;  // for WITH; empty if none is set
  std::string settings_file() const;
  std::string text() const;

 private:
  std::map<std::string, std::string> values_, fixed_;
};

struct PairCoverage {
  std::string table;                 // for each two dimensions, how often their rarest pair of values was drawn
  std::vector<std::string> missing;  // pairs of values that no seed drew
};
PairCoverage pair_coverage(uint64_t first_seed, uint64_t last_seed);

}  // namespace ringlet::sim::combined
