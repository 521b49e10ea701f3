// ORDER BY column ANN OF vector LIMIT n: the rows whose vectors are most similar, by the function that the column's index names. Every row
// that WHERE leaves is looked at: the answer is exact.
#pragma once

#include <optional>

#include "core/cql/expr/row_input.h"
#include "core/cql/expr/terms.h"
#include "core/cql/syntax/ast_data.h"

namespace ringlet::cql {

// 1 is the same vector, or the same direction; 0 is as far as can be, but for dot products, which have no bounds.
enum class Measure : uint8_t { cosine, euclidean, dot_product };
std::optional<Measure> measure_named(std::string_view name);  // in lower case
// Of vectors of as many floats. Nothing for the cosine of a vector of zeros.
std::optional<double> similarity(Measure measure, BytesView a, BytesView b);

struct BoundNearness {
  size_t slot = 0;  // of the column
  Measure measure = Measure::cosine;
  Bytes to;
  std::optional<double> of(const RowInput& row) const;  // nothing: the row has no vector to compare
};

class Nearness {
 public:
  // Nothing where the statement does not ask for it.
  static Result<std::optional<Nearness>> prepare(const Select& select, const Table& table, RowShape& shape,
                                                 TermContext& context);
  Result<BoundNearness> bind(const Evaluation& evaluation, std::optional<uint64_t> limit) const;

 private:
  const Column* column_ = nullptr;
  size_t slot_ = 0;
  Measure measure_ = Measure::cosine;
  TermRef to_;
};

// The function of the index that finds near vectors of this column; nothing where there is no such index.
std::optional<Measure> measure_of(const Table& table, const Column& column);
Status can_be_near(Measure measure, BytesView vector);  // Errc::invalid for what has no distance to anything

}  // namespace ringlet::cql
