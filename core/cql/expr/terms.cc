// Constants and markers, the dispatch to the other kinds of terms (term_*.cc), and which type may stand for which.
#include "core/cql/expr/terms.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/cql/expr/literals.h"
#include "core/cql/expr/number.h"
#include "core/cql/expr/term_parts.h"
#include "core/cql/expr/type_resolver.h"
#include "core/data/collection_reader.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};

class ConstantTerm : public PreparedTerm {
 public:
  ConstantTerm(TypeRef type, TermValue value) : PreparedTerm(std::move(type)), value_(std::move(value)) {}
  Result<TermValue> evaluate(const Evaluation&) const override {
    if (value_.has_bytes()) return TermValue::borrow(value_.bytes());
    return value_.is_null() ? TermValue::null() : TermValue::unset();
  }
  bool is_constant() const override { return true; }

 private:
  TermValue value_;
};

// What normalize() needs beside the value, which is valid; nothing of a small one.
size_t sorting_memory(const Type& type, BytesView value) {
  constexpr size_t kPartBytes = 64, kPartsFree = 1000;
  const size_t parts = type.is_collection() ? CollectionReader(type, value).left() : 0;
  return parts <= kPartsFree ? 0 : value.size() + kPartBytes * parts;
}

class MarkerTerm : public PreparedTerm {
 public:
  MarkerTerm(uint32_t index, TypeRef type, bool of_choices)
      : PreparedTerm(std::move(type)), index_(index), of_choices_(of_choices), sort_(!is_normalized(*this->type())) {}
  std::optional<uint32_t> marker() const override { return index_; }
  Result<TermValue> evaluate(const Evaluation& evaluation) const override {
    if (index_ >= evaluation.values.size()) return fail(Errc::invalid, "Invalid amount of bind variables");
    const BoundValue& value = evaluation.values[index_];
    if (value.kind == BoundValue::Kind::null) return TermValue::null();
    if (value.kind == BoundValue::Kind::unset) return TermValue::unset();
    TRY_STATUS(of_choices_ ? validate_choices(value.bytes) : validate(*type(), value.bytes));
    if (!sort_) return TermValue::borrow(value.bytes);
    TRY_STATUS(evaluation.context.room(sorting_memory(*type(), value.bytes)));
    return TermValue::own(normalize(*type(), value.bytes));
  }

 private:
  Status validate_choices(BytesView list) const {
    TRY(const auto choices, split_elements(*type(), list));
    for (const auto& choice : choices)
      if (choice) TRY_STATUS(validate(*type()->parameters[0], *choice));
    return {};
  }

  uint32_t index_;
  bool of_choices_, sort_;
};

class NoContext : public EvaluationContext {  // constants need none
 public:
  Timestamp now() override { MUST(false); }
  Uuid time_uuid() override { MUST(false); }
  Uuid random_uuid() override { MUST(false); }
};

Result<TermRef> prepare_literal(const Literal& literal, const Receiver& receiver) {
  if (literal.kind == Literal::Kind::null) {
    if (receiver.type->kind == TypeKind::counter)
      return fail(Errc::invalid, "Invalid null value for counter increment");
    return constant_term(receiver.type, TermValue::null());
  }
  TRY(Bytes bytes, literal_value(literal, receiver));
  return constant_term(receiver.type, TermValue::own(std::move(bytes)));
}

// Types whose values are stored as another's without change. Applications write toUnixTimestamp(now()) into timestamps.
bool takes_bytes_of(TypeKind to, TypeKind from) {
  switch (to) {
    case TypeKind::blob:
      return true;
    case TypeKind::text:
      return from == TypeKind::ascii;
    case TypeKind::uuid:
      return from == TypeKind::timeuuid;
    case TypeKind::bigint:
      return from == TypeKind::timestamp;
    case TypeKind::timestamp:
    case TypeKind::time:
      return from == TypeKind::bigint;
    case TypeKind::date:
      return from == TypeKind::int_;
    case TypeKind::varint:
      return from == TypeKind::int_ || from == TypeKind::bigint || from == TypeKind::timestamp;
    default:
      return false;
  }
}

// A term of another type whose bytes are valid for some of its values only: a bigint as a time of day.
class CheckedTerm : public PreparedTerm {
 public:
  CheckedTerm(TypeRef type, TermRef term) : PreparedTerm(std::move(type)), term_(std::move(term)) {}
  Result<TermValue> evaluate(const Evaluation& evaluation) const override {
    TRY(TermValue value, term_->evaluate(evaluation));
    if (value.has_bytes()) TRY_STATUS(validate(*type(), value.bytes()));
    return value;
  }

 private:
  TermRef term_;
};

Result<TermRef> checked(TermRef term, const Receiver& receiver) {
  if (receiver.type->kind != TypeKind::time || term->type()->kind == TypeKind::time) return term;
  const bool constant = term->is_constant();
  return folded(std::make_shared<CheckedTerm>(receiver.type, std::move(term)), constant);
}

TypeRef type_named(const TypeName& name, const TermContext& context) {
  return resolve_type(name, context.plan.schema, context.keyspace).value_or(nullptr);
}

}  // namespace

std::unexpected<Error> EvaluationContext::too_much_work() {
  return fail(
      Errc::invalid,
      "this exceeds the computation limit for one row or one write: call fewer functions and use fewer elements");
}

std::unexpected<Error> EvaluationContext::too_much_memory(size_t bytes) {
  return fail(Errc::invalid,
              "the values of this statement need " + std::to_string(bytes >> 10) +
                  " KiB, which exceeds this node's memory for one request: send fewer elements per statement");
}

TermRef constant_term(TypeRef type, TermValue value) {
  return std::make_shared<ConstantTerm>(std::move(type), std::move(value));
}

TermRef marker_term(const BindMarker& marker, const Receiver& receiver, TermContext& context) {
  context.binds.receive(marker, receiver);
  return std::make_shared<MarkerTerm>(marker.index, receiver.type, false);
}

TermRef choices_marker(const Term& term, const Receiver& list, TermContext& context) {
  const BindMarker& marker = std::get<BindMarker>(term.node);
  context.binds.receive(marker, list);
  return std::make_shared<MarkerTerm>(marker.index, list.type, true);
}

Result<TermRef> folded(TermRef term, bool foldable) {
  if (!foldable) return term;
  NoContext none;
  TRY(TermValue value, term->evaluate({{}, none}));
  if (value.has_bytes()) value = TermValue::own(std::move(value).to_bytes());
  return constant_term(term->type(), std::move(value));
}

bool all_constant(const std::vector<TermRef>& terms) {
  return std::ranges::all_of(terms, [](const TermRef& term) { return term->is_constant(); });
}

Result<TermRef> prepare_term(const Term& term, const Receiver& receiver, TermContext& context) {
  TRY(TermRef prepared,
      std::visit(Overloaded{
                     [&](const Literal& n) { return prepare_literal(n, receiver); },
                     [&](const BindMarker& n) -> Result<TermRef> { return marker_term(n, receiver, context); },
                     [&](const FunctionCall& n) { return prepare_call(n, receiver, context); },
                     [&](const ListLiteral& n) { return prepare_list(n, receiver, context); },
                     [&](const SetLiteral& n) { return prepare_set(n, receiver, context); },
                     [&](const MapLiteral& n) { return prepare_map(n, receiver, context); },
                     [&](const TupleLiteral& n) { return prepare_tuple(n, receiver, context); },
                     [&](const UserTypeLiteral& n) { return prepare_user_type(n, receiver, context); },
                     [&](const Cast& n) { return prepare_cast(n, receiver, context); },
                     [&](const TypeHint& n) { return prepare_hint(n, receiver, context); },
                     [&](const Arithmetic& n) { return prepare_arithmetic(n, receiver, context); },
                     [&](const Negation& n) { return prepare_negation(n, receiver, context); },
                 },
                 term.node));
  return checked(std::move(prepared), receiver);
}

Assignable assignable(const Term& term, const TypeRef& to, const TermContext& context) {
  return std::visit(Overloaded{
                        [&](const Literal& n) {
                          if (n.kind == Literal::Kind::null)
                            return to->kind == TypeKind::counter ? Assignable::no : Assignable::weakly;
                          return literal_assignable(n, *to);
                        },
                        [&](const BindMarker&) { return Assignable::weakly; },
                        [&](const FunctionCall& n) {
                          const auto function = function_of(n, to, context);
                          return function ? value_assignable((*function)->result, to) : Assignable::no;
                        },
                        [&](const Cast&) { return value_assignable(own_type(term, context), to); },
                        [&](const TypeHint&) { return value_assignable(own_type(term, context), to); },
                        [&](const Arithmetic& n) {
                          const auto function = operation_of(n, to, context);
                          return function ? value_assignable((*function)->result, to) : Assignable::no;
                        },
                        [&](const Negation& n) { return assignable(*n.term, to, context); },
                        [&](const auto&) { return collection_assignable(term, to, context); },
                    },
                    term.node);
}

TypeRef own_type(const Term& term, const TermContext& context) {
  return std::visit(Overloaded{
                        [&](const Literal& n) { return literal_type(n); },
                        [&](const FunctionCall& n) -> TypeRef {
                          const auto function = function_of(n, nullptr, context);
                          return function ? (*function)->result : nullptr;
                        },
                        [&](const Cast& n) { return type_named(*n.type, context); },
                        [&](const TypeHint& n) { return type_named(*n.type, context); },
                        [&](const Arithmetic& n) -> TypeRef {
                          const TypeRef left = own_type(*n.left, context), right = own_type(*n.right, context);
                          const FunctionRef function = left && right ? arithmetic_function(n.op, left, right) : nullptr;
                          return function ? function->result : nullptr;
                        },
                        [&](const Negation& n) { return own_type(*n.term, context); },
                        [&](const ListLiteral& n) -> TypeRef {
                          const TypeRef element = n.elements.empty() ? nullptr : own_type(n.elements[0], context);
                          return element ? list_type(element, true) : nullptr;
                        },
                        [&](const SetLiteral& n) -> TypeRef {
                          const TypeRef element = n.elements.empty() ? nullptr : own_type(n.elements[0], context);
                          return element ? set_type(element, true) : nullptr;
                        },
                        [&](const TupleLiteral& n) -> TypeRef {
                          std::vector<TypeRef> parts;
                          for (const Term& element : n.elements) {
                            parts.push_back(own_type(element, context));
                            if (!parts.back()) return nullptr;
                          }
                          return parts.size() == 1 ? parts[0] : tuple_type(std::move(parts));
                        },
                        [&](const auto&) -> TypeRef { return nullptr; },
                    },
                    term.node);
}

Assignable value_assignable(const TypeRef& from, const TypeRef& to) {
  if (!from) return Assignable::no;
  if (same_type(*frozen_type(from), *frozen_type(to))) return Assignable::exactly;
  if (to->kind == TypeKind::tuple && from->kind == TypeKind::tuple) {
    const auto fits = [](const TypeRef& f, const TypeRef& t) { return value_assignable(f, t) != Assignable::no; };
    return std::ranges::equal(from->parameters, to->parameters, fits) ? Assignable::weakly : Assignable::no;
  }
  return takes_bytes_of(to->kind, from->kind) ? Assignable::weakly : Assignable::no;
}

// --- receivers of parts ----------------------------------------------------------------------------------------------
namespace {

Receiver part(const Receiver& whole, std::string name, TypeRef type) {
  return {whole.keyspace, whole.table, std::move(name), std::move(type)};
}

}  // namespace

Receiver in_receiver(const Receiver& column) {
  return part(column, "in(" + column.name + ")", list_type(column.type, false));
}
Receiver map_key_receiver(const Receiver& map) { return part(map, "key(" + map.name + ")", map.type->parameters[0]); }
Receiver map_value_receiver(const Receiver& map) {
  return part(map, "value(" + map.name + ")", map.type->parameters[1]);
}
Receiver element_receiver(const Receiver& collection) {
  return part(collection, "value(" + collection.name + ")", collection.type->parameters[0]);
}
Receiver index_receiver(const Receiver& list) {
  return part(list, "idx(" + list.name + ")", native_type(TypeKind::int_));
}
Receiver field_receiver(const Receiver& user_type, size_t i) {
  return part(user_type, user_type.name + "." + user_type.type->field_names[i], user_type.type->parameters[i]);
}

}  // namespace ringlet::cql
