// Turns the comparisons of a field with a number into tests that a scan makes on the columns (core/series/scan.h). Pure.
//
// Always holds: a test passes exactly the stored numbers for which evaluate() finds its comparison true.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "core/influxql/syntax.h"
#include "core/series/scan.h"

namespace ringlet::influxql {

struct TestableField {
  uint32_t field = 0;  // of the scan
  series::Kind kind = series::Kind::real;
  ValueType type = ValueType::real;  // to which a row casts it
};
using FindTestableField = std::function<std::optional<TestableField>(uint32_t slot)>;

// Returns what is left of the condition for the rows that pass the tests.
Expr take_field_tests(const Expr& condition, const FindTestableField& find, std::vector<series::ScanTest>& tests);

}  // namespace ringlet::influxql
