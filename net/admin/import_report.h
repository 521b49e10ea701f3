// ImportReport: passes the lines of an import on, and tells `ringlet import` which ones were rejected and where the horizons are.
#pragma once

#include "core/features/ingest/point_source.h"
#include "net/http/http.h"

namespace ringlet {
class Node;
}

namespace ringlet::http {

class ImportReport final : public ingest::PointSource {
 public:
  static constexpr size_t kLinesMax = 10'000, kErrorsMax = 10;  // that are listed, and that are explained

  explicit ImportReport(ingest::LineSource& lines) : lines_(lines) {}

  size_t bytes_left() const override { return lines_.bytes_left(); }
  void fill(ingest::Batch& batch) override { lines_.fill(batch); }
  void commit(const ingest::Batch& batch) override;
  ingest::LinePosition position() const override { return lines_.position(); }

  Response response(Node& node, const std::string& keyspace, const Identity& who) const;

 private:
  ingest::LineSource& lines_;
  ingest::ImportConflicts conflicts_;
  std::vector<uint32_t> rejected_;
  std::vector<std::string> errors_;  // of the first of those
};

}  // namespace ringlet::http
