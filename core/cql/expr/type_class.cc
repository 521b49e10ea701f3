// Class expressions to types: Name, or Name(argument, ...), each argument perhaps behind `alias=>`.
#include "core/cql/expr/type_class.h"

#include <algorithm>
#include <charconv>

#include "core/base/limits.h"

namespace ringlet::cql {
namespace {

constexpr std::string_view kPackage = "org.apache.cassandra.db.marshal.";

class ClassReader {
 public:
  ClassReader(std::string_view text, bool knows_user_types)
      : text_(text), left_(text), knows_user_types_(knows_user_types) {}

  Result<TypeRef> whole() {
    TRY(TypeRef type, type_here(0));
    skip_blanks();
    return left_.empty() ? Result<TypeRef>(std::move(type)) : wrong("unexpected characters at its end");
  }

 private:
  struct Arguments {
    std::vector<TypeRef> types;
    std::vector<std::string> aliases;
    uint32_t dimension = 0;
  };

  Result<TypeRef> type_here(int depth) {
    if (depth > kParserDepthMax) return wrong("nested too deeply");
    std::string_view name = word();
    if (name.starts_with(kPackage)) name.remove_prefix(kPackage.size());
    Arguments arguments;
    if (accept('(')) {
      if (knows_user_types_ && name == "UserType") return user_type_here(depth);
      TRY(arguments, arguments_here(depth));
    }
    // What is inside another type is frozen, though files of ScyllaDB 3.0 do not say so.
    if (knows_user_types_) std::ranges::transform(arguments.types, arguments.types.begin(), frozen_type);
    return make(name, arguments);
  }

  // keyspace,name,field:Type,...) with all names but the keyspace's in hex.
  Result<TypeRef> user_type_here(int depth) {
    const std::string keyspace(word());
    std::string name;
    std::vector<std::string> field_names;
    std::vector<TypeRef> fields;
    if (!accept(',') || !from_hex(word(), name)) return wrong("a user type without a name");
    while (accept(',')) {
      if (!from_hex(word(" ,():"), field_names.emplace_back()) || !accept(':')) return wrong("a field without a name");
      TRY(TypeRef field, type_here(depth + 1));
      fields.push_back(frozen_type(field));
    }
    if (!accept(')')) return wrong("a comma or a parenthesis is missing");
    return user_type(keyspace, std::move(name), std::move(field_names), std::move(fields), false);
  }

  Result<Arguments> arguments_here(int depth) {
    Arguments arguments;
    while (!accept(')')) {
      if (const std::string_view before = left_; is_number(word())) {
        left_ = before;
        const std::string_view digits = word();
        std::from_chars(digits.data(), digits.data() + digits.size(), arguments.dimension);
      } else {
        left_ = before;
        arguments.aliases.push_back(alias());
        TRY(TypeRef type, type_here(depth + 1));
        arguments.types.push_back(std::move(type));
      }
      if (!accept(',') && !next_is(')')) return wrong("a comma or a parenthesis is missing");
    }
    return arguments;
  }

  Result<TypeRef> make(std::string_view name, const Arguments& arguments) const {
    const std::vector<TypeRef>& types = arguments.types;
    if (types.empty()) {
      if (name == "DateType") return native_type(TypeKind::timestamp);
      if (name == "LegacyTimeUUIDType") return native_type(TypeKind::timeuuid);
      if (name == "LexicalUUIDType" || name == "EmptyType")
        return custom_type(std::string(kPackage) + std::string(name));
      if (TypeRef native = native_type_of_class(std::string(kPackage) + std::string(name))) return native;
    }
    if (types.size() == 1) {
      if (name == "ListType") return list_type(types[0], false);
      if (name == "SetType") return set_type(types[0], false);
      if (name == "FrozenType") return frozen_type(types[0]);
      if (name == "ReversedType") return types[0];
      if (name == "VectorType" && arguments.dimension > 0) return vector_type(types[0], arguments.dimension);
    }
    if (name == "MapType" && types.size() == 2) return map_type(types[0], types[1], false);
    if (name == "TupleType" && !types.empty()) return tuple_type(types);
    if ((name == "CompositeType" || name == "DynamicCompositeType") && !types.empty())
      return custom_type(std::string(kPackage) + std::string(name) + "(" + shown(arguments) + ")");
    const std::string_view package = name.find('.') == name.npos ? kPackage : "";
    return wrong("Unable to find abstract-type class '" + std::string(package) + std::string(name) + "'");
  }

  static std::string shown(const Arguments& arguments) {
    std::string text;
    for (size_t i = 0; i < arguments.types.size(); ++i)
      text += (text.empty() ? "" : ",") + arguments.aliases[i] + to_java_class(*arguments.types[i]);
    return text;
  }

  std::string alias() {  // "s=>", or nothing
    const std::string_view before = left_;
    const std::string name(word());
    if (accept('=') && left_.starts_with('>')) {
      left_.remove_prefix(1);
      return name + "=>";
    }
    left_ = before;
    return "";
  }

  static bool is_number(std::string_view word) {
    return !word.empty() && word.size() < 9 && std::ranges::all_of(word, [](char c) { return c >= '0' && c <= '9'; });
  }
  void skip_blanks() { left_.remove_prefix(std::min(left_.find_first_not_of(' '), left_.size())); }
  std::string_view word(std::string_view ends = " ,()=") {
    skip_blanks();
    const std::string_view taken = left_.substr(0, left_.find_first_of(ends));
    left_.remove_prefix(taken.size());
    return taken;
  }
  bool next_is(char c) {
    skip_blanks();
    return left_.starts_with(c);
  }
  bool accept(char c) {
    if (!next_is(c)) return false;
    left_.remove_prefix(1);
    return true;
  }
  std::unexpected<Error> wrong(const std::string& what) const {
    return fail(Errc::syntax, "Error setting type " + std::string(text_) + ": " + what);
  }

  const std::string_view text_;
  std::string_view left_;
  const bool knows_user_types_;
};

}  // namespace

Result<TypeRef> type_of_class(std::string_view text) { return ClassReader(text, false).whole(); }
Result<TypeRef> type_of_stored_class(std::string_view text) { return ClassReader(text, true).whole(); }

}  // namespace ringlet::cql
