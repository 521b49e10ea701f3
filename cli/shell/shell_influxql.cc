// InfluxQL in the shell: statements go to the node's /query, and series are printed as rows with their measurement and tags in front.
#include <algorithm>
#include <charconv>

#include "cli/client/admin_response.h"
#include "cli/shell/shell.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "net/admin/answers.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::ordered_json;

const Json& member(const Json& object, const char* name) {
  static const Json none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::string text_of(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

TypeKind kind_of(const Json& value) {
  if (!value.is_number()) return value.is_boolean() ? TypeKind::boolean : TypeKind::text;
  const bool is_huge = value.is_number_unsigned() && value.get<uint64_t>() > INT64_MAX;
  return value.is_number_float() || is_huge ? TypeKind::double_ : TypeKind::bigint;
}

// JSON does not tell whole floats from integers, so a column has the narrowest type that fits its page.
TypeKind kind_of_column(const Json& rows, size_t column) {
  std::optional<TypeKind> common;
  bool all_numbers = true;
  for (const Json& row : rows) {
    if (row[column].is_null()) continue;
    all_numbers &= row[column].is_number();
    const TypeKind kind = kind_of(row[column]);
    common = common.value_or(kind) == kind ? kind : all_numbers ? TypeKind::double_ : TypeKind::text;
  }
  return common.value_or(TypeKind::text);
}

std::optional<Bytes> cell_of(const Json& value, TypeKind kind) {
  if (value.is_null()) return std::nullopt;
  if (kind == TypeKind::text) return text_of(value);
  if (kind == TypeKind::boolean) return Bytes(1, value.get<bool>() ? 1 : 0);
  Bytes bytes;
  ByteWriter(bytes).big(kind == TypeKind::double_ ? std::bit_cast<uint64_t>(value.get<double>())
                                                  : value.get<uint64_t>());
  return bytes;
}

// Consecutive series with the same columns share a table.
class SeriesPrinter {
 public:
  SeriesPrinter(ResultPrinter& printer, size_t page_rows, std::function<bool()> more)
      : printer_(printer), page_rows_(page_rows), more_(std::move(more)) {
    printer_.begin();
  }

  // False: the user wants no more.
  Result<bool> add_chunk(std::string_view line) {
    const Json chunk = http::parse_json(line);
    if (!member(chunk, "results").is_array())
      return fail(Errc::protocol, "the response is not a result of InfluxQL; check --http-port");
    for (const Json& result : member(chunk, "results")) {
      if (result.contains("error")) return fail(Errc::invalid, printable(text_of(member(result, "error"))));
      for (const Json& message : member(result, "messages"))
        std::fprintf(stderr, "warning: %s\n", printable(text_of(member(message, "text"))).c_str());
      for (const Json& series : member(result, "series"))
        if (!add_series(series)) return false;
    }
    return true;
  }

  void end_table() {
    if (!names_.empty()) print_page();
    printer_.end();
    printer_.begin();
  }

 private:
  bool add_series(const Json& series) {
    std::vector<std::string> names;
    for (const Json& column : member(series, "columns")) names.push_back(text_of(column));
    Json labels = Json::array();
    const auto add_label = [&](std::string name, const Json& value) {
      while (std::ranges::count(names, name) > 0) name += '_';
      names.insert(names.begin() + static_cast<ptrdiff_t>(labels.size()), std::move(name));
      labels.push_back(value);
    };
    const bool lists_names = names.size() == 1 && names[0] == "name";
    if (series.contains("name") && !lists_names) add_label("measurement", member(series, "name"));
    for (const auto& [key, value] : member(series, "tags").items()) add_label(key, value);
    if (!names_.empty() && names != names_) end_table();
    names_ = std::move(names);
    for (const Json& values : member(series, "values")) {
      if (rows_.size() == page_rows_) {
        print_page();
        if (more_ && !more_()) return false;
      }
      Json row = labels;
      for (const Json& value : values) row.push_back(value);
      while (row.size() < names_.size()) row.push_back(nullptr);
      rows_.push_back(std::move(row));
    }
    return true;
  }

  void print_page() {
    CqlRows page;
    page.rows.resize(rows_.size());
    for (size_t column = 0; column < names_.size(); ++column) {
      const TypeKind kind = kind_of_column(rows_, column);
      page.columns.push_back({"", "", names_[column], native_type(kind)});
      for (size_t row = 0; row < rows_.size(); ++row) page.rows[row].push_back(cell_of(rows_[row][column], kind));
    }
    printer_.print(page);
    rows_.clear();
  }

  ResultPrinter& printer_;
  const size_t page_rows_;
  const std::function<bool()> more_;
  std::vector<std::string> names_;
  Json rows_ = Json::array();
};

// The node does not wait long for a reader, so a person who pages gets the response from memory.
Status print_response(AdminResponse& response, SeriesPrinter& printer, bool reads_ahead) {
  std::string text;
  for (bool has_ended = false; !has_ended;) {
    const auto piece = response.read();
    has_ended = !piece || piece->empty();
    if (piece) text += *piece;
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    if (reads_ahead && !has_ended && text.size() <= kAnswerBytesMax) continue;
    size_t begin = 0;
    for (size_t end = text.find('\n'); end != text.npos; begin = end + 1, end = text.find('\n', begin)) {
      TRY(const bool wants_more, printer.add_chunk(std::string_view(text).substr(begin, end - begin)));
      if (!wants_more) return {};
    }
    if (!piece) return fail(piece.error().code, "the result is incomplete: " + piece.error().detail);
    text.erase(0, begin);
    if (text.size() > kAnswerBytesMax) return fail(Errc::invalid, "the rows are too large: use PAGING with fewer rows");
  }
  if (!text.empty()) TRY_STATUS(printer.add_chunk(text));
  printer.end_table();
  return {};
}

}  // namespace

// Not every role may read the settings.
uint16_t Shell::find_http_port() {
  uint16_t port = AdminAddress().port;
  const auto found = ask("SELECT value FROM system_views.settings WHERE name = 'http_port'");
  const std::string text = found && !found->rows.empty() ? found->rows[0][0].value_or("") : "";
  std::from_chars(text.data(), text.data() + text.size(), port);
  return port;
}

Status Shell::use_database(const std::string& statement) {
  const std::vector<CqlWord> words = cql_words(statement);
  if (words.size() != 2) return fail(Errc::invalid, "usage: USE \"DATABASE\"");
  influxql.database = words[1].text;
  return {};
}

Status Shell::run_influxql(const std::string& statement) {
  if (first_word(statement) == "USE") return use_database(statement);
  const CqlTarget& target = session_.target();
  const uint16_t port = influxql.http_port != 0 ? influxql.http_port : find_http_port();
  const AdminAddress address{join_host_port(target.host, port), port, target.tls, target.user, target.password};
  std::string form = "chunked=true&chunk_size=" + std::to_string(page_rows_) +
                     "&db=" + percent_encoded(database(), false) + "&q=" + percent_encoded(statement, false);
  if (has_chosen_level_) form += "&consistency=" + consistency_name(options_.consistency);
  auto response = AdminResponse::open(address, "POST", "/query", form);
  if (!response) return fail(response.error().code, printable(response.error().detail));
  const bool pauses = fit_printer() && pages_;
  SeriesPrinter printer(printer_, static_cast<size_t>(page_rows_), pauses ? terminal_.more : nullptr);
  return print_response(*response, printer, pauses);
}

}  // namespace ringlet::cli
