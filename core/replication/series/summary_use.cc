// A value never falls as its digits rise, so the least and the greatest digits give the extremes.
#include "core/replication/series/summary_use.h"

#include <bit>

#include "core/storage/columns/column_block.h"

namespace ringlet::series {
namespace {

bool overlap(RankRange a, RankRange b) { return a.low <= b.high && b.low <= a.high; }

const columns::Slot* slot_in(BytesView block, const FoldPlan::Source& source) {
  return source.column == nullptr ? nullptr : columns::find_slot(block, source.column->id);
}

// Null unless the block codes the values as the column's type.
const columns::DigitSummary* digits_in(BytesView block, const FoldPlan::Field& field, const columns::Slot& slot) {
  const columns::ValueCoding coding = slot.coding;
  const auto kind = field.kind == Kind::real ? columns::ValueKind::floating : columns::ValueKind::integer;
  const bool fits = field.kind != Kind::bytes && coding.kind == kind && coding.width == field.value.width;
  return fits ? columns::summary_of(block, slot) : nullptr;
}

Word word_of_digits(columns::ValueCoding coding, int64_t digits) {
  const Word word = coding.predict(word_of(digits));
  const bool is_float = coding.kind == columns::ValueKind::floating && coding.width == 4;
  return is_float ? word_of(double{std::bit_cast<float>(static_cast<uint32_t>(word))}) : word;
}

Passing passing_one(const FoldPlan::Field& field, RankRange wanted, BytesView block) {
  if (field.value.is_key() || field.fallback.is_key() || slot_in(block, field.fallback) != nullptr)
    return Passing::unknown;
  const columns::Slot* const slot = slot_in(block, field.value);
  if (slot == nullptr) return Passing::none;
  const columns::DigitSummary* const digits = digits_in(block, field, *slot);
  if (digits == nullptr) return Passing::unknown;
  const WordOrder order = order_of(field.kind);
  const RankRange held{rank_of_word(order, word_of_digits(slot->coding, digits->least)),
                       rank_of_word(order, word_of_digits(slot->coding, digits->greatest))};
  if (!overlap(held, wanted)) return Passing::none;
  const bool is_within = wanted.low <= held.low && held.high <= wanted.high;
  return is_within && columns::is_in_all_rows(block, *slot) ? Passing::all : Passing::unknown;
}

}  // namespace

bool may_pass(const FoldPlan& plan, const ScanTest& test, const ColumnBounds& bounds) {
  const FoldPlan::Field& field = plan.fields[test.field];
  if (field.value.is_key() || field.fallback.is_key()) return true;
  const auto own = bounds.of(field.value.column->id, order_of(field.kind));
  if (own && overlap(*own, test.ranks)) return true;
  const auto other =
      field.fallback.column == nullptr ? std::nullopt : bounds.of(field.fallback.column->id, WordOrder::integers);
  const auto as_real = [](uint64_t rank) {
    const Word integer = rank_of_word(WordOrder::integers, rank);  // which is its own inverse
    return rank_of_word(WordOrder::doubles, word_of(real_of(Kind::integer, integer)));
  };
  return other && overlap({as_real(other->low), as_real(other->high)}, test.ranks);
}

Passing passing_rows(const FoldPlan& plan, BytesView block) {
  Passing passing = Passing::all;
  for (const ScanTest& test : plan.scan.tests)
    passing = std::min(passing, passing_one(plan.fields[test.field], test.ranks, block));
  return passing;
}

bool summarize_block(const FoldPlan& plan, const FoldPlan::Field& field, BytesView block, Summary& out) {
  out = {};
  if (field.value.is_key() || field.fallback.is_key() || slot_in(block, field.fallback) != nullptr) return false;
  const columns::Slot* const slot = slot_in(block, field.value);
  if (slot == nullptr) return true;
  const columns::DigitSummary* const digits = digits_in(block, field, *slot);
  if (digits == nullptr || !columns::is_in_all_rows(block, *slot) ||
      (field.needs & (kNeedsFirst | kNeedsLast | kNeedsMoments)) != 0)
    return false;
  const columns::ValueCoding coding = slot->coding;
  out.count = columns::head_of(block).rows;
  out.min.value = word_of_digits(coding, digits->least);
  out.max.value = word_of_digits(coding, digits->greatest);
  if ((field.needs & kNeedsSum) == 0) return true;
  if (field.kind == Kind::integer)
    out.integer_sum.add(digits->sum);
  else
    out.real_sum.add(static_cast<double>(digits->sum) / columns::kPowersOfTen[coding.exponent]);
  return field.kind == Kind::integer || (plan.scan.may_round && coding.width == 8);
}

}  // namespace ringlet::series
