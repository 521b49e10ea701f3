// The functions and arguments that Cassandra lacks. The recursion is as deep as the tree, which the parser limits.
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "core/base/ascii.h"
#include "core/base/uuid.h"
#include "core/query/strict/strict_parts.h"

namespace ringlet::strict {
namespace {

template <class Node, class... Kinds>
constexpr bool kIsOneOf = (std::is_same_v<Node, Kinds> || ...);

Status check_function_name(const cql::FunctionName& function) {
  constexpr std::string_view kAdded[] = {"coalesce",
                                         "dateof",
                                         "first",
                                         "increase",
                                         "last",
                                         "median",
                                         "percentile",
                                         "reading",
                                         "stddev",
                                         "scylla_timeuuid_list_index",
                                         "time_weighted_avg",
                                         "unixtimestampof"};
  if (std::ranges::count(kAdded, function.name) == 0) return {};
  return rejected("the function " + function.name + "()");
}

// Cassandra has no function for it, and finds the others ambiguous.
bool is_idle_cast(const cql::Cast& cast) {
  const auto* literal = std::get_if<cql::Literal>(&cast.term->node);
  if (literal == nullptr) return false;
  return literal->kind == cql::Literal::Kind::integer
             ? cast.type->name == "int"
             : literal->kind == cql::Literal::Kind::floating && cast.type->name == "double";
}

bool fits_time_uuid(int64_t ms) {
  constexpr int64_t kTicksPerMs = 10000, kFirstMs = -kUuidEpochOffsetTicks / kTicksPerMs;
  return ms >= kFirstMs && ms <= kFirstMs + ((int64_t{1} << 60) - 1) / kTicksPerMs;
}

}  // namespace

std::optional<Bytes> ExpressionCheck::value_of(const cql::Term& term, TypeKind kind) const {
  if (execution_ == nullptr) return std::nullopt;
  cql::BindMarkers binds(markers_);
  cql::TermContext context{plan_, binds, &table_, table_.keyspace};
  const auto prepared = cql::prepare_term(term, {table_.keyspace, table_.name, "", native_type(kind)}, context);
  if (!prepared) return std::nullopt;
  const auto value = (*prepared)->evaluate(execution_->evaluation);
  return value && value->has_bytes() ? std::optional(Bytes(value->bytes())) : std::nullopt;
}

// The third argument of floor() is otherwise the start of the first window.
bool ExpressionCheck::is_zone(const cql::Term& term) const {
  if (const auto* literal = std::get_if<cql::Literal>(&term.node)) {
    const char first = literal->text.empty() ? '0' : to_upper(literal->text.front());
    return literal->kind == cql::Literal::Kind::string && first >= 'A' && first <= 'Z';
  }
  cql::BindMarkers binds(markers_);
  const TypeRef type = cql::own_type(term, {plan_, binds, &table_, table_.keyspace});
  return type && (type->kind == TypeKind::text || type->kind == TypeKind::ascii);
}

Status ExpressionCheck::call(const cql::FunctionCall& call) const {
  TRY_STATUS(check_function_name(call.name));
  const std::string& name = call.name.name;
  if (name == "floor" && call.arguments.size() == 3 && is_zone(call.arguments.back()))
    return rejected("a time zone in floor()");
  if (name.ends_with("timeuuid") && (name.starts_with("min") || name.starts_with("max")) &&
      call.arguments.size() == 1) {
    const auto time = value_of(call.arguments.front(), TypeKind::timestamp);
    if (time && time->size() == sizeof(int64_t) && !fits_time_uuid(load_big<int64_t>(time->data())))
      return rejected(name + "() of a time before 1582 or after 5236");
  }
  return terms(call.arguments);
}

Status ExpressionCheck::terms(std::span<const cql::Term> terms) const {
  for (const cql::Term& one : terms) TRY_STATUS(term(one));
  return {};
}

Status ExpressionCheck::term(const cql::Term& term) const {
  const auto check = [this]<class Node>(const Node& node) -> Status {
    if constexpr (kIsOneOf<Node, cql::FunctionCall>) {
      return call(node);
    } else if constexpr (kIsOneOf<Node, cql::ListLiteral, cql::SetLiteral, cql::TupleLiteral>) {
      return terms(node.elements);
    } else if constexpr (kIsOneOf<Node, cql::Cast, cql::TypeHint, cql::Negation>) {
      if constexpr (kIsOneOf<Node, cql::Cast>)
        if (is_idle_cast(node)) return rejected("CAST of a literal to its own type");
      return this->term(*node.term);
    } else if constexpr (kIsOneOf<Node, cql::Arithmetic>) {
      TRY_STATUS(this->term(*node.left));
      return this->term(*node.right);
    } else if constexpr (kIsOneOf<Node, cql::MapLiteral>) {
      for (const cql::MapEntry& entry : node.entries)
        for (const cql::Term* half : {&entry.key, &entry.value}) TRY_STATUS(this->term(*half));
      return {};
    } else if constexpr (kIsOneOf<Node, cql::UserTypeLiteral>) {
      for (const cql::UserTypeField& field : node.fields) TRY_STATUS(this->term(field.value));
      return {};
    } else {
      static_assert(kIsOneOf<Node, cql::Literal, cql::BindMarker>);
      return {};
    }
  };
  return std::visit(check, term.node);
}

Status ExpressionCheck::selectors(std::span<const cql::Selector> selectors) const {
  for (const cql::Selector& one : selectors) TRY_STATUS(selector(one));
  return {};
}

Status ExpressionCheck::selector(const cql::Selector& selector) const {
  const auto check = [this]<class Node>(const Node& node) -> Status {
    if constexpr (kIsOneOf<Node, cql::FunctionSelector>) {
      TRY_STATUS(check_function_name(node.name));
      return selectors(node.arguments);
    } else if constexpr (kIsOneOf<Node, cql::TupleSelector, cql::ListSelector, cql::SetSelector>) {
      return selectors(node.elements);
    } else if constexpr (kIsOneOf<Node, cql::ArithmeticSelector>) {
      TRY_STATUS(this->selector(*node.left));
      return this->selector(*node.right);
    } else if constexpr (kIsOneOf<Node, cql::MapSelector>) {
      for (const cql::SelectorEntry& entry : node.entries)
        for (const cql::Selector* half : {&entry.key, &entry.value}) TRY_STATUS(this->selector(*half));
      return {};
    } else if constexpr (kIsOneOf<Node, cql::ColumnSelector, cql::TermSelector, cql::CountRowsSelector>) {
      return {};
    } else {
      if constexpr (kIsOneOf<Node, cql::CastSelector>)
        if (lacks_type(*node.of)) return rejected("CAST of a literal without a type, which is written as (int) 1");
      if constexpr (kIsOneOf<Node, cql::ElementSelector>) TRY_STATUS(term(node.key));
      if constexpr (kIsOneOf<Node, cql::SliceSelector>)
        for (const auto* end : {&node.from, &node.to})
          if (end->has_value()) TRY_STATUS(term(***end));
      return this->selector(*node.of);
    }
  };
  return std::visit(check, selector.node);
}

bool lacks_type(const cql::Selector& selector) {
  const auto check = []<class Node>(const Node& node) {
    if constexpr (kIsOneOf<Node, cql::TupleSelector>) {
      return std::ranges::any_of(node.elements, lacks_type);
    } else if constexpr (kIsOneOf<Node, cql::ListSelector, cql::SetSelector>) {
      return std::ranges::all_of(node.elements, lacks_type);
    } else if constexpr (kIsOneOf<Node, cql::MapSelector>) {
      return std::ranges::all_of(node.entries, lacks_type, &cql::SelectorEntry::key) ||
             std::ranges::all_of(node.entries, lacks_type, &cql::SelectorEntry::value);
    } else {
      return kIsOneOf<Node, cql::TermSelector>;
    }
  };
  return std::visit(check, selector.node);
}

}  // namespace ringlet::strict
