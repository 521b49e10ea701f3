// RefusedRows: the file that gets the rows which an import could not take, as they stood, to be mended and imported again. It is made
// with the first of them. Where one cannot be kept, the import goes on, and finish() says so.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

class RefusedRows {
 public:
  // `goes_on`: what the file holds already stays in it. "": none are kept.
  RefusedRows(std::string path, bool goes_on) : path_(std::move(path)), goes_on_(goes_on) {}
  bool are_kept() const { return !path_.empty(); }
  void add(BytesView row);
  Status finish();

 private:
  const std::string path_;
  const bool goes_on_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
  int error_ = 0;  // errno of the first that could not be kept
};

bool is_same_file(const std::string& one, const std::string& other);

// A file at `path` gets the time into its name, as cqlsh does with rows that were refused earlier. Its new path; "" where there is none.
Result<std::string> set_aside(const std::string& path);

}  // namespace ringlet::cli
