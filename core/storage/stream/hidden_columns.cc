// Copies only rows that hold a cell of a hidden column.
#include "core/storage/stream/hidden_columns.h"

#include "core/storage/stream/row_run.h"

namespace ringlet {
namespace {

class WithoutHidden final : public FragmentStream {
 public:
  WithoutHidden(std::unique_ptr<FragmentStream> source, HiddenColumns hidden)
      : source_(std::move(source)), hidden_(std::move(hidden)) {}

  Result<Step> next(Fragment& out) override {
    for (;;) {
      TRY(const Step step, source_->next(out));
      const bool is_row = out.kind == Fragment::Kind::row || out.kind == Fragment::Kind::static_row;
      if (step != Step::fragment || !is_row || out.is_offer) return step;
      kept_.clear();
      if (!hide_columns(out.row, *hidden_, kept_)) return step;
      out.row = kept_;
      if (!kept_.empty()) return step;
    }
  }
  Task<Status> load(const RequestContext& context) override { return source_->load(context); }
  void skip_partition() override { source_->skip_partition(); }
  Timestamp newest_timestamp() const override { return source_->newest_timestamp(); }
  void offer_runs() override { source_->offer_runs(); }
  bool take_run(const RunRequest& request, RowRun& run) override {
    RunRequest narrowed = request;
    narrowed.hidden = *hidden_;
    return request.hidden.empty() && source_->take_run(narrowed, run);
  }

 private:
  const std::unique_ptr<FragmentStream> source_;
  const HiddenColumns hidden_;
  Bytes kept_;
};

}  // namespace

std::unique_ptr<FragmentStream> without_hidden(std::unique_ptr<FragmentStream> source, HiddenColumns hidden) {
  return std::make_unique<WithoutHidden>(std::move(source), std::move(hidden));
}

}  // namespace ringlet
