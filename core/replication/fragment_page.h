// FragmentPage: what a read found, as one value: fragments packed one after the other, so that they travel between threads and nodes
// as one allocation and outlive the memtables and blocks that they were read from.
#pragma once

#include "core/data/read_range.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

class FragmentPage {
 public:
  // A peer's bytes: Errc::corrupt unless they are whole fragments in the order of a read in that direction.
  static Result<FragmentPage> checked(BytesView packed, bool reversed);

  void clear() { bytes_.clear(); }
  void add(const Fragment& fragment);
  size_t bytes() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }
  BytesView packed() const { return bytes_; }
  friend bool operator==(const FragmentPage&, const FragmentPage&) = default;

 private:
  Bytes bytes_;
};

// Reads pages in their order: a partition may go on in the next page. Views are valid until next() is called or the
// page is gone.
class PageReader {
 public:
  PageReader() = default;
  explicit PageReader(const FragmentPage& page) { open(page); }
  explicit PageReader(BytesView packed) : in_(packed) {}  // of a page that this process made
  void open(const FragmentPage& page) { in_ = ByteReader(page.packed()); }
  bool at_end() const { return in_.done(); }
  void next(Fragment& out);  // not at the end

 private:
  ByteReader in_{BytesView{}};
  Bytes prefix_;
};

// Where a page ends that was cut off: after its last row, or after its last partition where that ends with no row.
ReadPosition end_of(const FragmentPage& page);

// Everything that a write has to read first. Errc::invalid: more than `bytes_max`.
Task<Result<FragmentPage>> take_all(FragmentStream& stream, size_t bytes_max, const RequestContext& context);

Timestamp newest_in(const FragmentPage& page);  // deletions and dead cells have one as well

// One page as a stream that never waits. The page must outlive it.
class PageStream final : public FragmentStream {
 public:
  explicit PageStream(const FragmentPage& page) : reader_(page) {}
  explicit PageStream(BytesView packed) : reader_(packed) {}
  Result<Step> next(Fragment& out) override;
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override { skipping_ = true; }

 private:
  PageReader reader_;
  bool skipping_ = false;
};

}  // namespace ringlet
