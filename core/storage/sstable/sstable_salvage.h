// What can still be read of a damaged sstable, as a stream that any writer takes: scrub.
//
// Always holds
//   - fragments come in order, and range markers form one consistent sequence, whatever is missing between them
//   - a range deletion is told for no place that the file does not vouch for: where a block is lost, it ends, and begins again
//     behind the gap if the index says that it was open there
//   - where the index itself is damaged, the data blocks that it named are found by themselves, and where that place is known the index
//     goes on behind it
//   - a file that cannot be opened, for its end is damaged or missing, is read from its beginning up to the first damage
#pragma once

#include <memory>
#include <string>

#include "core/storage/sstable/sstable_source.h"

namespace ringlet {

// Keys (core/data/keys.h) between which the entries of a file, and so its tombstones, could not be read. Empty: there is no bound.
struct SalvageGap {
  Bytes after, before;
};

struct SalvageReport {
  uint64_t rows = 0, rows_read = 0;          // in the file, as it says itself, and in the stream
  uint64_t lost_blocks = 0, lost_bytes = 0;  // on flash
  std::string first_damage;
  bool all_lost = false;         // the file could not even be opened
  bool missing = false;          // the file is not there
  bool end_lost = false;         // it was read up to some damage, and nobody knows how many rows it had
  std::vector<SalvageGap> gaps;  // ascending; if there are many, the last one spans the rest
  bool damaged() const { return !first_damage.empty(); }
};
std::string loss_of(const SalvageReport& report);  // "4 of 20,000 rows could not be read (1 block of 4.0 KiB)"

// Blocking; `file` is open for background access, `report` outlives the stream.
std::unique_ptr<FragmentStream> salvage_stream(SstableFile file, SalvageReport& report);
// Of a file that cannot be opened. `made_by`: the manifests that may have made it; an error where it is of none of them, as one that an
// earlier restore brought, or where not even its first block is whole.
Result<std::unique_ptr<FragmentStream>> salvage_beginning(Disk& disk, const std::string& path, FileId id,
                                                          const std::vector<Uuid>& made_by, SalvageReport& report);

struct Salvage {
  std::shared_ptr<SstableReader> reader;  // null: the file cannot be opened
  std::unique_ptr<FragmentStream> stream;
};
// Opens what is left of a file, whatever its damage. Fails if the disk does, because a later attempt may read more.
Result<Salvage> open_salvage(Disk& disk, const std::string& path, FileId id, const std::vector<Uuid>& made_by,
                             SalvageReport& report);
// For the operator: what was lost, and where the file is now.
std::string outcome_of(const SalvageReport& report);
// What precedes that outcome: "deleted rows may be back at tokens -5 to 17, and ". Empty without gaps.
std::string uncovered_tokens(const std::vector<SalvageGap>& gaps);

}  // namespace ringlet
