// similarity_cosine, similarity_euclidean, similarity_dot_product: how near two vectors are.
#include <bit>

#include "core/cql/expr/functions.h"
#include "core/cql/expr/nearness.h"

namespace ringlet::cql {
namespace {

std::optional<Measure> measure_of_function(std::string_view name) {
  constexpr std::string_view kPrefix = "similarity_";
  return name.starts_with(kPrefix) ? measure_named(name.substr(kPrefix.size())) : std::nullopt;
}

bool is_float_vector(const Type& type) {
  return type.kind == TypeKind::vector && type.parameters[0]->kind == TypeKind::float_;
}

}  // namespace

Result<FunctionRef> similarity_function(const std::string& name, const std::vector<ArgumentProbe>& arguments) {
  const auto measure = measure_of_function(name);
  if (!measure) return FunctionRef{};
  const std::string signature = name + "(vector<float, n>, vector<float, n>)";
  if (arguments.size() != 2) return fail(Errc::invalid, "Invalid number of arguments for function system." + signature);
  std::optional<uint32_t> dimension;
  for (const ArgumentProbe& argument : arguments) {
    const bool vector = argument.type && argument.type->kind == TypeKind::vector;
    if (argument.type && !argument.list_elements && !is_float_vector(*argument.type))
      return fail(Errc::invalid, "Function system." + name + " requires a float vector argument, but found argument " +
                                     argument.text + " of type " + to_cql(*argument.type));
    const std::optional<uint32_t> own = vector ? argument.type->dimension : argument.list_elements;
    if (own && dimension.value_or(*own) != *own)
      return fail(Errc::invalid, "All arguments must have the same vector dimensions");
    if (own) dimension = own;
  }
  if (!dimension)
    return fail(Errc::invalid, "Cannot infer type of argument " + arguments[0].text + " in call to function system." +
                                   signature + ": use type casts to disambiguate");
  auto function = std::make_shared<Function>();
  function->name = name;
  function->arguments.assign(2, vector_type(native_type(TypeKind::float_), *dimension));
  function->result = native_type(TypeKind::float_);
  function->body = [measure = *measure](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
    const auto value = similarity(measure, *a[0], *a[1]);
    if (!value) return fail(Errc::invalid, "Function system.similarity_cosine doesn't support all-zero vectors.");
    Bytes bytes;
    ByteWriter(bytes).big(std::bit_cast<uint32_t>(static_cast<float>(*value)));
    return bytes;
  };
  return function;
}

}  // namespace ringlet::cql
