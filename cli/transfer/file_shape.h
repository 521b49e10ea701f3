// Recognizes files that the CSV reader would accept, but misread. Pure.
#pragma once

#include <optional>

#include "cli/transfer/csv.h"

namespace ringlet::cli {

// The delimiter that a first line such as sep=; states. Spreadsheets save that line again in quotes.
std::optional<char> stated_delimiter(BytesView text);

// Fails for HTML, XML, PDF and tar. `text` is the beginning of the file.
Status refuse_other_formats(BytesView text);

// For a file whose first row has one field. Fails if the rows below have more, because that row is then a title,
// or if that field is no name.
// `lines_skipped` are above `text`.
Status check_single_column(CsvFormat format, BytesView text, uint64_t lines_skipped);

}  // namespace ringlet::cli
