// Inside of terms.h: how each kind of term is prepared. Only the term_*.cc files include this, and those that know IN ?.
#pragma once

#include "core/cql/expr/functions.h"
#include "core/cql/expr/terms.h"

namespace ringlet::cql {

// A constant where nothing in `term` needs values or context: `foldable` is whether its parts and functions are such.
Result<TermRef> folded(TermRef term, bool foldable);
bool all_constant(const std::vector<TermRef>& terms);
// IN ? : of the list's elements, some may be null, as they may not in a list that is stored.
TermRef choices_marker(const Term& marker, const Receiver& list, TermContext& context);

Result<TermRef> prepare_list(const ListLiteral& list, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_set(const SetLiteral& set, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_map(const MapLiteral& map, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_tuple(const TupleLiteral& tuple, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_user_type(const UserTypeLiteral& literal, const Receiver& receiver, TermContext& context);

Result<TermRef> prepare_call(const FunctionCall& call, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_cast(const Cast& cast, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_hint(const TypeHint& hint, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_arithmetic(const Arithmetic& arithmetic, const Receiver& receiver, TermContext& context);
Result<TermRef> prepare_negation(const Negation& negation, const Receiver& receiver, TermContext& context);

Result<FunctionRef> operation_of(const Arithmetic& arithmetic, const TypeRef& result, const TermContext& context);
Result<FunctionRef> function_of(const FunctionCall& call, const TypeRef& result, const TermContext& context);
Assignable collection_assignable(const Term& term, const TypeRef& to, const TermContext& context);

}  // namespace ringlet::cql
