// A number has one, two or three pairs of digits. In a file that mixes these, the short ones do not begin with the hour.
#include "cli/transfer/unpadded_times.h"

#include <algorithm>

#include "core/base/blanks.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

std::string member_text(BytesView object, const std::string& name) {
  const auto json = parse_record(object);
  if (!json || json->kind != JsonValue::Kind::object) return {};
  if (const auto members = ingest::leaves_of(*json, nullptr))
    for (const ingest::JsonMember& member : *members)
      if (is_among(member.name, {&name, 1})) return member.value->text;
  return {};
}

size_t place_of(const std::string& name, const ImportSource& source, const FileOptions& options) {
  std::vector<std::string> names = source.header();
  const CsvRecord listed = first_record({}, options.columns, true).value_or(CsvRecord{});
  if (!options.columns.empty())
    for (const auto& field : listed.fields) names.push_back(field.value_or(""));
  const auto is_it = [&name](const std::string& one) { return is_among(one, {&name, 1}); };
  return static_cast<size_t>(std::ranges::find_if(names, is_it) - names.begin());
}

// 0 for midnight, which has one meaning, and for what is no time of day, such as 99 or 9999.
size_t pairs_of(std::string digits) {
  constexpr size_t kDigitsMax = 6;
  if (digits.size() > kDigitsMax || digits.find_first_not_of("0123456789") != digits.npos ||
      digits.find_first_not_of('0') == digits.npos)
    return 0;
  if (digits.size() % 2 == 1) digits.insert(0, "0");
  if (digits.substr(0, 2) > "24") digits.insert(0, "00");
  for (size_t at = 0; at < digits.size(); at += 2)
    if (digits[at] > '5') return 0;
  return digits.size() > kDigitsMax ? 0 : digits.size() / 2;
}

}  // namespace

bool joins_time_of_day(const FileOptions& options) {
  return options.joined_time.size() == 2 || options.joined_time.size() == 4;
}

Status refuse_unpadded_times(ImportSource& source, const FileOptions& options) {
  const std::string& name = options.joined_time.back();
  const size_t place = place_of(name, source, options);
  std::string first;
  size_t first_pairs = 0;
  while (true) {
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    TRY(const CsvReader::Next next, source.next());
    if (next == CsvReader::Next::end) return {};
    const auto& fields = source.reader().record().fields;
    const std::string field = source.is_json()        ? member_text(source.text(), name)
                              : place < fields.size() ? fields[place].value_or("")
                                                      : "";
    const std::string text(without_blanks(field));
    if (first_pairs == 0 && source.input().bytes() == 0 && is_clock_text(text)) return {};
    const size_t pairs = options.is_null(field) ? 0 : pairs_of(text);
    if (pairs == 0 || pairs == first_pairs) continue;
    const std::string example = quoted_excerpt(text) + " in line " + std::to_string(source.line());
    if (first_pairs != 0)
      return fail(Errc::invalid, "the times of day in " + quoted_excerpt(name) +
                                     " seem to lack their leading zeros, because it has " + first + " and " + example +
                                     ", so a number such as 10 could mean 00:10 or 10:00; write them as 0010 or "
                                     "00:10, or keep the fields apart with --key instead of --join-time");
    first = example;
    first_pairs = pairs;
  }
}

}  // namespace ringlet::cli
