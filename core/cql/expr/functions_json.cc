// to_json(x) and from_json(text): signatures made from the argument, or from the type that is wanted.
#include "core/base/error_payload.h"
#include "core/cql/expr/functions.h"
#include "core/data/json_value.h"

namespace ringlet::cql {

FunctionRef json_function(const std::string& name, const std::vector<ArgumentProbe>& arguments, const TypeRef& wanted) {
  if (arguments.size() != 1) return nullptr;
  auto function = std::make_shared<Function>();
  function->name = name;
  if (name == "to_json" || name == "tojson") {
    if (!arguments[0].type) return nullptr;
    function->arguments = {arguments[0].type};
    function->result = native_type(TypeKind::text);
    function->takes_nulls = true;
    function->body = [type = arguments[0].type](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
      // As in Cassandra's functions, a number or the like without bytes counts as null.
      const bool is_string =
          type->kind == TypeKind::text || type->kind == TypeKind::ascii || type->kind == TypeKind::blob;
      return a[0] && (is_string || !a[0]->empty()) ? to_json(*type, *a[0]) : Bytes("null");
    };
    return function;
  }
  if ((name != "from_json" && name != "fromjson") || !wanted) return nullptr;
  function->arguments = {native_type(TypeKind::text)};
  function->result = wanted;
  function->weight = 8;
  function->body = [wanted](FunctionArguments a, EvaluationContext& context) -> Result<FunctionValue> {
    TRY_STATUS(context.room(json_memory(*a[0])));
    const auto json = parse_json(*a[0]);
    Result<FunctionValue> value = json ? from_json(*wanted, *json) : fail(json.error());
    if (value) return value;
    const std::string why =
        (json ? "" : "Could not decode JSON string '" + std::string(*a[0]) + "': ") + value.error().detail;
    return fail(Errc::function_failed, "execution of 'system.fromjson[text]' failed: " + why,
                FunctionFailure{"system", "fromjson", {"text"}});
  };
  return function;
}

}  // namespace ringlet::cql
