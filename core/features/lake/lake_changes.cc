// Both sides go by place, as a merge does: a row that one side alone has is new or gone, one that both have counts where its values differ.
#include "core/features/lake/lake_changes.h"

namespace ringlet {

Result<bool> LakeChanges::settle(Side& side) {
  if (!side.due) return true;
  Step step = Step::end;
  if (side.rows != nullptr) {
    TRY(step, side.rows->next());
  }
  side.due = step == Step::blocked;
  side.there = step == Step::fragment;
  return !side.due;
}

Task<Status> LakeChanges::load(const RequestContext& context) {
  for (Side* side : {&before_, &now_})
    if (side->due && side->rows != nullptr) CO_TRY_STATUS(co_await side->rows->load(context));
  co_return Status{};
}

Result<Step> LakeChanges::next() {
  while (true) {
    TRY(const bool before_ready, settle(before_));
    TRY(const bool now_ready, settle(now_));
    if (!before_ready || !now_ready) return Step::blocked;
    if (!before_.there && !now_.there) return Step::end;
    const bool only_before = !now_.there || (before_.there && before_.rows->row().place() < now_.rows->row().place());
    const bool only_now = !before_.there || (now_.there && now_.rows->row().place() < before_.rows->row().place());
    told_ = only_before ? &before_ : &now_;
    if (only_before || only_now) {
      told_->due = true;
      return Step::fragment;
    }
    const bool differs = before_.rows->row().values != now_.rows->row().values;
    const bool has_other_key = differs && !now_.rows->has_key_as_written(before_.rows->row());
    if (has_other_key) told_ = &before_;  // and the new row in the next step
    before_.due = true;
    now_.due = !has_other_key;
    if (differs) return Step::fragment;
  }
}

}  // namespace ringlet
