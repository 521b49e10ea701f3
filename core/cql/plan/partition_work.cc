// Statements by partition, and what the rows of a partition mean for them.
#include "core/cql/plan/partition_work.h"

#include <algorithm>
#include <utility>

#include "core/base/must.h"
#include "core/data/keys.h"

namespace ringlet::cql {
namespace {

// One existing row at a time, as the plans of a request's statements look at it. Many statements of a batch look at the same row in the
// same way: it is taken apart once for them.
class RowLook {
 public:
  explicit RowLook(const ExistingPartition& partition) : partition_(partition) {}
  // Holds until the next call.
  const RowInput& at(const RowShape& shape, BytesView position) {
    if (!input_ || columns_ != shape.columns()) {
      input_.emplace(shape);
      columns_ = shape.columns();
      position_.reset();
      load(partition_.static_row, input_->static_row(partition_.static_row, partition_.now));
    }
    if (position_ && *position_ == position) return *input_;
    position_ = position;
    const auto row = partition_.rows.find(position);
    if (row == partition_.rows.end())
      input_->no_row();
    else
      load(row->second, input_->row({}, row->second, partition_.now));
    return *input_;
  }
  uint64_t take_work() { return std::exchange(work_, 0); }  // done since this was asked last

 private:
  void load(BytesView row, const Status& loaded) {
    MUST(loaded.has_value());  // deletions were applied to it: it was read before
    work_ += row.size() / 4;   // cells are passed over quickly
  }
  const ExistingPartition& partition_;
  std::vector<const Column*> columns_;
  std::optional<RowInput> input_;
  std::optional<Bytes> position_;
  uint64_t work_ = 0;
};

// What many statements do to one partition, joined as one counts in binary: a row is copied as often as their number has digits, not
// once for each of them.
class Joined {
 public:
  explicit Joined(size_t bytes_max) : bytes_max_(bytes_max) {}
  Status add(Mutation&& next) {
    if (next.empty()) return {};
    const size_t bytes = next.bytes();
    bytes_ += bytes;
    groups_.push_back({std::move(next), 1, bytes});
    while (groups_.size() > 1 && groups_[groups_.size() - 2].statements <= groups_.back().statements) join_last();
    return bytes_ <= bytes_max_ ? Status{} : mutation_too_large(bytes_, bytes_max_);
  }
  Mutation all(Mutation&& nothing) && {
    while (groups_.size() > 1) join_last();
    return std::move(groups_.empty() ? nothing : groups_.front().mutation);
  }

 private:
  struct Group {
    Mutation mutation;
    size_t statements, bytes;
  };
  void join_last() {
    Group last = std::move(groups_.back());
    groups_.pop_back();
    Group& into = groups_.back();
    merge_mutation(into.mutation, std::move(last.mutation));
    into.statements += last.statements;
    bytes_ -= into.bytes + last.bytes;
    into.bytes = into.mutation.bytes();
    bytes_ += into.bytes;
  }
  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::vector<Group> groups_;
};

std::unexpected<Error> mixed(const std::string& what) {
  return fail(Errc::invalid, "Cannot mix " + what + " for the same row");
}

Status check_together(const ModifyPlan& first, const ModifyPlan& next) {
  const bool first_exists = first.if_exists() || first.if_not_exists();
  const bool next_exists = next.if_exists() || next.if_not_exists();
  if (!next_exists) return first_exists ? mixed("IF conditions and IF NOT EXISTS") : Status{};
  if (!first_exists) return mixed(next.if_exists() ? "IF conditions and IF EXISTS" : "IF conditions and IF NOT EXISTS");
  return first.if_exists() == next.if_exists() ? Status{} : mixed("IF EXISTS and IF NOT EXISTS conditions");
}

bool is_static(const Column* column) { return column->kind == ColumnKind::static_; }

void put_below(Mutation& mutation, Timestamp rows_at) {
  const Timestamp below{rows_at.raw - 1};
  if (!mutation.partition_deletion.none()) mutation.partition_deletion.at = below;
  for (RangeWrite& range : mutation.ranges) range.deletion.at = below;
}

}  // namespace

bool judges_statics(const ModifyPlan& plan) {
  return plan.only_statics() ||
         (!plan.if_exists() && !plan.if_not_exists() && std::ranges::all_of(plan.condition_columns(), is_static));
}

BytesView condition_position(const BoundModify& write) {
  return write.plan->only_statics() || write.where.positions.empty() ? BytesView{}
                                                                     : BytesView(write.where.positions.front());
}

std::vector<PartitionWork> by_partition(std::vector<BoundModify>& writes) {
  std::map<std::pair<TableId, Bytes>, PartitionWork> places;
  for (BoundModify& write : writes) {
    if (write.where.nothing) continue;
    const TableRef& table = write.plan->table();
    for (size_t i = 0; i < write.where.partitions.size(); ++i) {
      const PartitionTarget& target = write.where.partitions[i];
      Bytes prefix;
      append_partition_prefix(target.token, target.key, prefix);
      PartitionWork& work = places[{table->id, std::move(prefix)}];
      if (!work.table) {
        work.table = table;
        work.token = target.token;
        work.key = target.key;
      }
      work.parts.push_back({&write, i});
    }
  }
  std::vector<PartitionWork> all;
  all.reserve(places.size());
  for (auto& [place, work] : places) {
    work.prefix = place.second;
    all.push_back(std::move(work));
  }
  return all;
}

bool PartitionWork::conditional() const {
  return std::ranges::any_of(parts, [](const Part& part) { return part.write->plan->conditional(); });
}

bool PartitionWork::reads_first() const {
  return std::ranges::any_of(parts, [](const Part& part) {
    return part.write->plan->conditional() || part.write->plan->reads_before_writing();
  });
}

std::vector<Bytes> PartitionWork::positions() const {
  const bool all = conditional();  // whose stamp lies above all that they meet
  std::vector<Bytes> positions;
  for (const Part& part : parts)
    if (all || part.write->plan->reads_before_writing())
      positions.insert(positions.end(), part.write->where.positions.begin(), part.write->where.positions.end());
  std::ranges::sort(positions);
  positions.erase(std::unique(positions.begin(), positions.end()), positions.end());
  return positions;
}

void PartitionWork::stamp(Timestamp timestamp) {
  for (const Part& part : parts) {
    part.write->timestamp = part.write->defaults.stamp.at = timestamp;
    part.write->defaults.stamp.by = StampedBy::owner;
  }
}

Status PartitionWork::check_conditions() const {
  std::map<std::pair<BytesView, bool>, const ModifyPlan*> seen;
  const auto meet = [&seen](BytesView at, bool of_statics, const ModifyPlan& plan) {
    const auto [first, fresh] = seen.try_emplace({at, of_statics}, &plan);
    return fresh ? Status{} : check_together(*first->second, plan);
  };
  for (const Part& part : parts) {
    const ModifyPlan& plan = *part.write->plan;
    if (!plan.conditional()) continue;
    // Conditions on columns of both kinds are of the row, and of the static row too.
    const bool of_statics_alone = judges_statics(plan), of_existence = plan.if_exists() || plan.if_not_exists();
    if (!of_statics_alone) TRY_STATUS(meet(condition_position(*part.write), false, plan));
    if (of_statics_alone || (!of_existence && std::ranges::any_of(plan.condition_columns(), is_static)))
      TRY_STATUS(meet({}, true, plan));
  }
  return {};
}

Result<bool> PartitionWork::conditions_hold(const ExistingPartition& existing) const {
  parts.front().write->evaluation->context.begin_work();  // who loses a turn to another client judges again
  RowLook look(existing);
  for (const Part& part : parts) {
    const ModifyPlan& plan = *part.write->plan;
    if (!plan.conditional()) continue;
    const BytesView position = condition_position(*part.write);
    const bool exists = plan.only_statics() ? !existing.static_row.empty() : existing.has(position);
    const RowInput& row = look.at(plan.shape(), position);
    TRY_STATUS(part.write->evaluation->context.work(look.take_work()));
    TRY(const bool holds, part.write->condition_holds(row, exists));
    if (!holds) return false;
  }
  return true;
}

Result<Mutation> PartitionWork::build(const ExistingPartition* existing, const OperationWatch& watch) const {
  constexpr size_t kTimesMutation = 4;  // statements of a batch may write over each other
  Mutation nothing;
  nothing.table = table->id;
  nothing.schema = table->version;
  nothing.token = token;
  nothing.partition_key = key;
  std::optional<RowLook> look;
  if (existing != nullptr) look.emplace(*existing);
  Joined joined(kTimesMutation * parts.front().write->defaults.mutation_bytes_max);
  Mutation counted = nothing;  // an increment goes on from those before it; all other statements stand for themselves
  for (const Part& part : parts) {
    const ModifyPlan& plan = *part.write->plan;
    MUST(look || !plan.reads_before_writing());
    const BoundModify::Existing row_at = [&](BytesView position) -> const RowInput& {
      return look->at(plan.shape(), position);
    };
    Mutation alone = nothing;
    TRY_STATUS(part.write->build(part.partition, row_at, table->is_counter ? counted : alone, watch));
    if (look) TRY_STATUS(part.write->evaluation->context.work(look->take_work()));
    TRY_STATUS(joined.add(std::move(alone)));
  }
  Mutation mutation = table->is_counter ? std::move(counted) : std::move(joined).all(std::move(nothing));
  if (conditional()) put_below(mutation, parts.front().write->timestamp);
  return mutation;
}

}  // namespace ringlet::cql
