// The special members of Statement, compiled once.
#include "core/cql/syntax/ast.h"

namespace ringlet::cql {

Statement::Statement() = default;
Statement::Statement(const Statement&) = default;
Statement::Statement(Statement&&) noexcept = default;
Statement& Statement::operator=(const Statement&) = default;
Statement& Statement::operator=(Statement&&) noexcept = default;
Statement::~Statement() = default;

}  // namespace ringlet::cql
