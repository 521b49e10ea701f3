// A flag without a help text of its own gets that of its member, in the style of the command line.
#include "cli/commands/rule_flags.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdlib>

#include "cli/client/text_input.h"
#include "cli/commands/password_file.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

using http::FieldType;
using Form = http::Flag::Form;

bool names_file(Form form) { return form >= Form::private_file && form <= Form::line_file; }
bool takes_items(Form form) { return form == Form::lists || form == Form::repeated; }

bool takes_count(const http::Flag& flag) {
  return flag.form == Form::days || (flag.form == Form::usual && flag.member.type.kind == FieldType::Kind::integer);
}

// "The login of `mail_user`. Default: none." becomes "the login of --mail-user (default: none)".
std::string flag_help(const http::Flag& flag, const std::vector<http::Flag>& all) {
  if (!flag.help.empty()) return std::string(flag.help);
  std::string help(flag.member.help);
  for (const http::Flag& other : all)
    if (const size_t at = help.find('`' + std::string(other.member.name) + '`'); at != std::string::npos)
      help.replace(at, other.member.name.size() + 2, other.name);
  std::erase(help, '`');
  help.pop_back();
  std::string preset;
  if (const size_t at = help.find(". Default: "); at != std::string::npos) {
    if (flag.preset.empty()) preset = " (d" + help.substr(at + 3) + ')';
    help.erase(at);
  }
  for (size_t at = 0; at != std::string::npos; at = help.find(". ", at)) {
    if (at > 0) help[std::exchange(at, at + 2)] = ';';
    if (std::isupper(static_cast<unsigned char>(help[at + 1])) == 0)
      help[at] = static_cast<char>(std::tolower(static_cast<unsigned char>(help[at])));
  }
  const bool has_commas = flag.member.type.is(FieldType::kList) && flag.form != Form::repeated;
  return (names_file(flag.form) ? "file with " : "") + help + (has_commas ? ", separated by commas" : "") + preset;
}

std::string without_outer(std::string text, const char* characters) {
  text.erase(text.find_last_not_of(characters) + 1);
  text.erase(0, text.find_first_not_of(characters));
  return text;
}

// An empty file is a mistake. It must not pass for "no CA", which would mean no TLS.
Result<std::string> read_flag_file(Form form, const std::string& path) {
  if (form == Form::trimmed_file || form == Form::line_file) {
    TRY(std::string text, read_text_file(path));
    text = without_outer(text, form == Form::line_file ? "\r\n" : " \t\r\n");
    if (text.empty()) return fail(Errc::config, path + " is empty");
    return text;
  }
  if (path.empty()) return "";
  if (form == Form::private_file) return read_password_file(path);
  TRY(std::string text, read_whole_file(path));
  if (form == Form::pem_file && !text.contains("-----BEGIN ")) return invalid(path + " is not in PEM format");
  if (form == Form::utf8_file && (text.empty() || !is_valid_utf8(text)))
    return fail(Errc::config, path + " is empty or is not text: certificates and keys must be PEM");
  return text;
}

Result<double> parse_finite_number(const std::string& text) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (!text.empty() && *end == '\0' && std::isfinite(number)) return number;
  return fail(Errc::config, "'" + printable(text) + "' is not a number such as 90 or -17.5");
}

template <class T>
Result<Json> as_member(Result<T> value) {
  if (!value) return fail(value.error());
  return Json(*value);
}

}  // namespace

void RuleFlags::add_to(Verb& verb, const http::SetupKind& kind) {
  for (const http::Flag& flag : kind.flags) {
    Value& value = values_.emplace_back(Value{.flag = flag, .text = std::string(flag.preset)});
    const std::string help = flag_help(flag, kind.flags);
    Argument* argument = nullptr;
    if (flag.member.type.kind == FieldType::Kind::boolean) {
      argument = verb.add_flag(flag.name, value.is_on, help);
    } else if (takes_count(flag)) {
      value.count = std::strtoull(value.text.c_str(), nullptr, 10);
      argument = verb.add_option(flag.name, &value.count, help)->preset(value.text);
      if (flag.form == Form::days) argument->between(0, UINT32_MAX);
    } else {
      argument =
          verb.add_option(flag.name, takes_items(flag.form) ? Argument::Target(&value.items) : &value.text, help);
    }
    if (!flag.value.empty()) argument->type_name(std::string(flag.value));
    if (const auto choices = flag.choices.empty() ? flag.member.type.choices : flag.choices;
        !choices.empty() && flag.form != Form::custom)
      argument->one_of(split_list(choices, '|'));
    if (!flag.opposite.name.empty())
      verb.add_flag(flag.opposite.name, value.is_off, std::string(flag.opposite.help))->excludes(argument);
    value.argument = argument;
  }
}

std::string RuleFlags::names(std::string_view without) const {
  const std::vector<std::string> left_out = split_list(without, ' ');
  std::vector<std::string> all;
  for (const Value& value : values_)
    if (std::ranges::count(left_out, value.flag.name) == 0) all.emplace_back(value.flag.name);
  return join_list(all, " ");
}

std::string RuleFlags::opposites() const {
  std::vector<std::string> all;
  for (const Value& value : values_)
    if (!value.flag.opposite.name.empty()) all.emplace_back(value.flag.opposite.name);
  return join_list(all, " ");
}

const RuleFlags::Value& RuleFlags::value_of(std::string_view flag) const {
  const auto found = std::ranges::find(values_, flag, [](const Value& value) { return value.flag.name; });
  MUST(found != values_.end());
  return *found;
}

// Null: the request has no such member.
Result<Json> RuleFlags::member_of(const Value& value) {
  const http::Flag& flag = value.flag;
  const FieldType& type = flag.member.type;
  const std::string& text = value.text;
  if (type.kind == FieldType::Kind::boolean) return value.is_on || value.is_off ? Json(value.is_on) : Json();
  if (value.is_off) return type.is(FieldType::kList) ? Json::array() : Json("");
  if (flag.form == Form::custom || (!value.argument->is_given() && flag.preset.empty())) return Json();
  if (flag.form == Form::days) return value.count == 0 ? Json() : Json(value.count * 86400);
  if (takes_count(flag)) return Json(value.count);
  if (flag.form == Form::repeated) return Json(value.items);
  if (type.is(FieldType::kList)) {
    std::vector<std::string> items = split_list(flag.form == Form::lists ? join_list(value.items, ",") : text);
    if (flag.form == Form::lists) {
      for (std::string& item : items) item = without_outer(item, " ");
      std::erase(items, "");
    }
    return items.empty() && flag.empty == http::Flag::Empty::is_ignored ? Json() : Json(items);
  }
  if (text.empty() && flag.empty == http::Flag::Empty::is_ignored) return Json();
  if (names_file(flag.form)) return as_member(read_flag_file(flag.form, text));
  if (type.kind == FieldType::Kind::number) return as_member(parse_finite_number(text));
  if (type.kind != FieldType::Kind::integer) return Json(text);
  if (flag.form == Form::size) return as_member(parse_size(text));
  const bool may_be_zero = flag.preset.empty() && !type.is(FieldType::kRequired);
  if (may_be_zero && (text == "0" || (text.empty() && flag.empty == http::Flag::Empty::clears))) return Json(0);
  return as_member(flag.form == Form::rate ? parse_rate(text) : parse_seconds(text));
}

Result<Json> RuleFlags::body() const {
  Json body = Json::object();
  for (const Value& value : values_) {
    Result<Json> member = member_of(value);
    if (!member) return fail(member.error().code, std::string(value.flag.name) + ": " + member.error().detail);
    if (!member->is_null()) body[std::string(value.flag.member.name)] = *std::move(member);
  }
  return body;
}

}  // namespace ringlet::cli
