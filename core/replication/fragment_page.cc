// How fragments are packed, version 1. Between nodes the bytes travel in messages, which have the version and a checksum (messages.h):
// u8 kind, then by kind: sized prefix, deletion | sized row | sized position, sized row | sized position, before, after
// A deletion is two signed vints, its timestamp and the time that it was made at.
#include "core/replication/fragment_page.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/replication/page_rows.h"

namespace ringlet {
namespace {

void pack_deletion(const Deletion& d, ByteWriter& out) {
  out.signed_vint(d.at.raw);
  out.signed_vint(d.local.raw);
}
Deletion unpack_deletion(ByteReader& in) {
  Deletion d;
  d.at = Timestamp{in.signed_vint()};
  d.local = Seconds{in.signed_vint()};
  return d;
}

// False: these bytes are no fragment.
bool unpack(ByteReader& in, Fragment& out) {
  out = Fragment{};
  out.kind = static_cast<Fragment::Kind>(in.u8());
  switch (out.kind) {
    case Fragment::Kind::partition:
      out.prefix = in.sized_bytes();
      out.deletion = unpack_deletion(in);
      return !in.bad();
    case Fragment::Kind::static_row:
      out.row = in.sized_bytes();
      return !in.bad();
    case Fragment::Kind::row:
      out.position = in.sized_bytes();
      out.row = in.sized_bytes();
      return !in.bad();
    case Fragment::Kind::marker:
      out.position = in.sized_bytes();
      out.before = unpack_deletion(in);
      out.after = unpack_deletion(in);
      return !in.bad();
  }
  return false;
}

// Does `next` follow `last` in one partition? Going forward a marker stands before the row at its position.
bool follows(const Fragment& last, const Fragment& next, bool reversed) {
  if (next.kind == Fragment::Kind::static_row) return last.kind == Fragment::Kind::partition;
  if (last.kind == Fragment::Kind::partition || last.kind == Fragment::Kind::static_row) return true;
  const int order = last.position.compare(next.position);
  if (order != 0) return reversed ? order > 0 : order < 0;
  return last.kind == (reversed ? Fragment::Kind::row : Fragment::Kind::marker) && last.kind != next.kind;
}

}  // namespace

Result<FragmentPage> FragmentPage::checked(BytesView packed, bool reversed) {
  ByteReader in(packed);
  BytesView prefix;
  Fragment last, next;
  for (bool first = true; !in.done(); first = false, last = next) {
    if (!unpack(in, next)) return fail(Errc::corrupt, "a page of fragments is truncated");
    if (next.kind == Fragment::Kind::partition) {
      if (partition_prefix_bytes(next.prefix) != next.prefix.size() || next.prefix <= prefix)
        return fail(Errc::corrupt, "partitions of a page are out of order");
      prefix = next.prefix;
    } else if (first || !follows(last, next, reversed)) {
      return fail(Errc::corrupt, "fragments of a page are out of order");
    }
    if (next.kind == Fragment::Kind::row || next.kind == Fragment::Kind::static_row) TRY_STATUS(validate_row(next.row));
  }
  FragmentPage page;
  page.bytes_ = packed;
  return page;
}

void FragmentPage::add(const Fragment& fragment) {
  ByteWriter out(bytes_);
  out.u8(static_cast<uint8_t>(fragment.kind));
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      out.sized_bytes(fragment.prefix);
      return pack_deletion(fragment.deletion, out);
    case Fragment::Kind::static_row:
      return out.sized_bytes(fragment.row);
    case Fragment::Kind::row:
      out.sized_bytes(fragment.position);
      return out.sized_bytes(fragment.row);
    case Fragment::Kind::marker:
      out.sized_bytes(fragment.position);
      pack_deletion(fragment.before, out);
      return pack_deletion(fragment.after, out);
  }
}

void PageReader::next(Fragment& out) {
  MUST(!in_.done() && unpack(in_, out));
  if (out.kind == Fragment::Kind::partition) prefix_ = out.prefix;
  out.prefix = prefix_;
}

PageRows::PageRows(const FragmentPage& page) : packed_(page.packed()) {
  ByteReader in(packed_);
  size_t whole = 0;  // rows of partitions that have ended
  BytesView prefix;
  bool is_plain = false;
  for (Fragment fragment; !in.done();) {
    MUST(unpack(in, fragment));
    if (fragment.kind == Fragment::Kind::partition) {
      if (!is_plain || rows_.size() == whole) {
        rows_.resize(whole);
        gaps_.push_back(whole);
      }
      whole = rows_.size();
      prefix = fragment.prefix;
      is_plain = fragment.deletion.none() && prefix.size() >= sizeof(uint64_t);
      continue;
    }
    is_plain &= fragment.kind == Fragment::Kind::row && !fragment.row.empty() && fragment.row.size() < kLargeRowBytes;
    if (is_plain)
      rows_.emplace_back(load_big<uint64_t>(prefix.data()), prefix, fragment.position, fragment.row,
                         rows_.size() == whole);
  }
  rows_.resize(whole);
  gaps_.push_back(whole);
}

RowList PageRows::from(BytesView prefix) {
  while (at_ < rows_.size() && rows_[at_].prefix < prefix) ++at_;
  end_ = at_ < rows_.size() && rows_[at_].prefix == prefix ? *std::ranges::upper_bound(gaps_, at_) : at_;
  return rest();
}

PageReader PageRows::pass(size_t count) {
  at_ += count;
  const BytesView last = rows_[at_ - 1].row;  // with which its fragment ends
  return PageReader(packed_.substr(static_cast<size_t>(last.data() - packed_.data()) + last.size()));
}

ReadPosition end_of(const FragmentPage& page) {
  PageReader reader(page);
  Fragment last;
  while (!reader.at_end()) reader.next(last);
  ReadPosition end{Bytes(last.prefix), std::nullopt};
  if (last.kind == Fragment::Kind::row) end.row = last.position;
  return end;
}

Task<Result<FragmentPage>> take_all(FragmentStream& stream, size_t bytes_max, const RequestContext& context) {
  FragmentPage page;
  for (Fragment fragment;;) {
    CO_TRY(const Step step, stream.next(fragment));
    if (step == Step::end) co_return page;
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await stream.load(context));
      continue;
    }
    page.add(fragment);
    if (page.bytes() > bytes_max)
      co_return fail(Errc::invalid, "the rows that this write must read first exceed " + std::to_string(bytes_max) +
                                        " bytes: write fewer rows per statement");
  }
}

static Timestamp newest_in(BytesView row) {
  RowReader reader(row);
  Timestamp newest = std::max(reader.liveness().at, reader.deletion().at);
  for (const ComplexDeletion& each : reader.complex_deletions()) newest = std::max(newest, each.deletion.at);
  for (CellView cell; reader.next(cell);) newest = std::max(newest, cell.at);
  return newest;
}

Timestamp newest_in(const FragmentPage& page) {
  Timestamp newest{0};
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    newest = std::max({newest, fragment.deletion.at, fragment.before.at, fragment.after.at});
    if (!fragment.row.empty()) newest = std::max(newest, newest_in(fragment.row));
  }
  return newest;
}

Result<Step> PageStream::next(Fragment& out) {
  while (!reader_.at_end()) {
    reader_.next(out);
    if (out.kind == Fragment::Kind::partition) skipping_ = false;
    if (!skipping_) return Step::fragment;
  }
  return Step::end;
}

}  // namespace ringlet
