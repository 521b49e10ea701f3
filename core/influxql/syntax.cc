// These members are out of line to keep the binary small.
#include "core/influxql/syntax.h"

#include "core/base/ascii.h"

namespace ringlet::influxql {

Expr::Expr(Op its_op, Value its_value) : op(its_op), value(its_value) {}
Expr::Expr(const Expr&) = default;
Expr::Expr(Expr&&) noexcept = default;
Expr& Expr::operator=(const Expr&) = default;
Expr& Expr::operator=(Expr&&) noexcept = default;
Expr::~Expr() = default;

bool Expr::is_time() const { return op == Op::name && cast == Cast::none && equal_ignoring_case(text, "time"); }

}  // namespace ringlet::influxql
