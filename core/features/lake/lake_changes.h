// LakeChanges: what has become of a table between two exports: rows that are new or hold something else, whole, and rows that are gone.
// Found by comparing what readers saw then and now, so that it is right whatever happened between: deletions of ranges, TRUNCATE, restores,
// rows that expired, merges that mixed old files with new ones.
#pragma once

#include <memory>

#include "core/features/lake/lake_rows.h"

namespace ringlet {

class LakeChanges {
 public:
  // `before` null: everything is new. Both are of the same table and the same task.
  LakeChanges(std::unique_ptr<LakeRows> before, std::unique_ptr<LakeRows> now)
      : before_{std::move(before)}, now_{std::move(now)} {}

  Result<Step> next();  // blocked: co_await load(), then again
  Task<Status> load(const RequestContext& context);
  const LakeRow& row() const { return told_->rows->row(); }
  bool is_deleted() const { return told_ == &before_; }

 private:
  struct Side {
    std::unique_ptr<LakeRows> rows;
    bool due = true, there = false;  // due: its row was used up
  };
  static Result<bool> settle(Side& side);  // false: blocked

  Side before_, now_;
  Side* told_ = nullptr;
};

}  // namespace ringlet
