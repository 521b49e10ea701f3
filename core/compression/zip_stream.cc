// Follows the local headers of PKWARE's APPNOTE.TXT, section 4.3, so that a pipe can be read too. zlib inflates the content.
#include "core/compression/zip_stream.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <climits>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr BytesView kZipListed = "PK\x01\x02", kZipEnd = "PK\x05\x06", kZipDescriptor = "PK\x07\x08";
constexpr uint16_t kZipEncrypted = 1, kZipHasDescriptor = 8, kZipStored = 0, kZipDeflated = 8, kZip64Extra = 1;

std::unexpected<Error> zip_problem(const std::string& what) {
  return fail(Errc::invalid, "is a zip archive that " + what);
}
std::unexpected<Error> corrupt_zip() { return zip_problem("is corrupt: check it with unzip -t, and copy it again"); }
std::unexpected<Error> crowded_zip() {
  return zip_problem("has more than one file: unpack it, and give one file at a time");
}

bool is_zip_clutter(BytesView name) {
  return name.ends_with('/') || name.starts_with("__MACOSX/") || name.ends_with(".DS_Store");
}

// The files of Excel and LibreOffice are zip archives.
Status refuse_zipped_document(BytesView name) {
  if (!name.empty() && name != "[Content_Types].xml" && name != "mimetype" && !name.starts_with("_rels/") &&
      !name.starts_with("docProps/") && !name.starts_with("xl/"))
    return {};
  return fail(Errc::invalid, "is a spreadsheet or another Office document: save it as CSV or plain text");
}

}  // namespace

ZipStream::ZipStream() : stream_(std::make_unique<z_stream>()) {
  const int started = inflateInit2(stream_.get(), -MAX_WBITS);
  MUST(started == Z_OK);
}

ZipStream::~ZipStream() { inflateEnd(stream_.get()); }

Status ZipStream::check_directory(BytesView tail) {
  const size_t end = tail.rfind(kZipEnd);
  if (end == BytesView::npos) return {};
  ByteReader summary(tail.substr(end));
  summary.bytes(12);
  const size_t directory_bytes = summary.little<uint32_t>();
  if (summary.bad() || directory_bytes > end) return {};
  ByteReader in(tail.substr(end - directory_bytes, directory_bytes));
  size_t files = 0;
  while (in.bytes(kZipListed.size()) == kZipListed) {
    in.bytes(24);
    const size_t name_bytes = in.little<uint16_t>(), extra_bytes = in.little<uint16_t>();
    const size_t comment_bytes = in.little<uint16_t>();
    in.bytes(12);
    const BytesView name = in.bytes(name_bytes);
    in.bytes(extra_bytes + comment_bytes);
    if (in.bad()) break;
    TRY_STATUS(refuse_zipped_document(name));
    files += is_zip_clutter(name) ? 0 : 1;
  }
  if (files > 1) return crowded_zip();
  return {};
}

Result<bool> ZipStream::read_header(BytesView& packed) {
  ByteReader in(packed);
  const BytesView signature = in.bytes(kSignature.size());
  if (in.bad()) return false;
  if (signature == kZipListed) {
    if (!has_file_) return zip_problem("has no file: pack it again");
    part_ = Part::directory;
    return true;
  }
  if (signature != kSignature) return corrupt_zip();
  in.bytes(2);  // the version
  const auto flags = in.little<uint16_t>(), method = in.little<uint16_t>();
  in.bytes(4);  // the time
  Entry entry{.is_deflated = method == kZipDeflated, .has_descriptor = (flags & kZipHasDescriptor) != 0};
  entry.stated_crc = in.little<uint32_t>();
  in.bytes(4);  // the packed size
  entry.stated_bytes = in.little<uint32_t>();
  const size_t name_bytes = in.little<uint16_t>(), extra_bytes = in.little<uint16_t>();
  const BytesView name = in.bytes(name_bytes);
  ByteReader extras(in.bytes(extra_bytes));
  if (in.bad()) return false;
  while (!extras.done() && !extras.bad()) {
    const auto kind = extras.little<uint16_t>();
    ByteReader extra(extras.bytes(extras.little<uint16_t>()));
    entry.is_zip64 |= kind == kZip64Extra;
    if (kind == kZip64Extra && entry.stated_bytes == UINT32_MAX) entry.stated_bytes = extra.little<uint64_t>();
  }
  TRY_STATUS(refuse_zipped_document(name));
  entry.is_wanted = !is_zip_clutter(name);
  if (++entries_ > kEntriesMax || (entry.is_wanted && has_file_)) return crowded_zip();
  if ((flags & kZipEncrypted) != 0) return zip_problem("has a password: unpack it first");
  // Only the directory knows where such a stored file ends.
  const bool is_endless = entry.is_wanted && entry.has_descriptor && entry.stated_bytes == 0;
  if (!entry.is_deflated && (method != kZipStored || is_endless))
    return zip_problem("is packed in an unusual way: unpack it first");
  if (inflateReset(stream_.get()) != Z_OK) return corrupt_zip();
  has_file_ |= entry.is_wanted;
  entry_ = entry;
  packed.remove_prefix(packed.size() - in.left());
  part_ = Part::content;
  return true;
}

Result<bool> ZipStream::read_content(BytesView& packed, size_t bytes_max, Bytes& out) {
  const size_t used = out.size();
  size_t taken = 0;
  if (entry_.is_deflated) {
    z_stream& stream = *stream_;
    resize_for_overwrite(out, used + bytes_max);
    stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
    stream.avail_in = static_cast<uInt>(packed.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + used);
    stream.avail_out = static_cast<uInt>(bytes_max);
    const int result = inflate(&stream, Z_NO_FLUSH);
    out.resize(out.size() - stream.avail_out);
    if (result != Z_OK && result != Z_BUF_ERROR && result != Z_STREAM_END) return corrupt_zip();
    taken = packed.size() - stream.avail_in;
    if (result == Z_STREAM_END) part_ = Part::checksum;
  } else {
    taken = static_cast<size_t>(std::min<uint64_t>({packed.size(), bytes_max, entry_.stated_bytes - entry_.bytes}));
    out += packed.substr(0, taken);
    if (entry_.bytes + taken == entry_.stated_bytes) part_ = Part::checksum;
  }
  const size_t added = out.size() - used;
  packed.remove_prefix(taken);
  entry_.packed_bytes += taken;
  entry_.bytes += added;
  entry_.crc = static_cast<uint32_t>(
      crc32(entry_.crc, reinterpret_cast<const Bytef*>(out.data() + used), static_cast<uInt>(added)));
  if (!entry_.is_wanted) {
    out.resize(used);
    skipped_bytes_ += added;
  }
  if (skipped_bytes_ > kSkippedBytesMax) return crowded_zip();
  if (!entry_.has_descriptor && entry_.bytes > entry_.stated_bytes) return corrupt_zip();
  return taken > 0 || added > 0 || part_ != Part::content;
}

Result<bool> ZipStream::read_checksum(BytesView& packed) {
  if (entry_.has_descriptor) {
    ByteReader in(packed);
    if (packed.starts_with(kZipDescriptor)) in.bytes(kZipDescriptor.size());
    entry_.stated_crc = in.little<uint32_t>();
    const bool is_wide = entry_.is_zip64 || std::max(entry_.bytes, entry_.packed_bytes) >= UINT32_MAX;
    in.bytes(is_wide ? 8 : 4);  // the packed size
    entry_.stated_bytes = is_wide ? in.little<uint64_t>() : in.little<uint32_t>();
    if (in.bad()) return false;
    packed.remove_prefix(packed.size() - in.left());
  }
  if (entry_.crc != entry_.stated_crc || entry_.bytes != entry_.stated_bytes) return corrupt_zip();
  part_ = Part::header;
  return true;
}

Status ZipStream::unpack(BytesView& packed, size_t bytes_max, Bytes& out) {
  MUST(packed.size() < UINT_MAX && bytes_max > 0 && bytes_max < UINT_MAX);
  const size_t used = out.size();
  for (bool goes_on = true; goes_on && out.size() == used && part_ != Part::directory;) {
    TRY(goes_on, part_ == Part::header    ? read_header(packed)
                 : part_ == Part::content ? read_content(packed, bytes_max, out)
                                          : read_checksum(packed));
  }
  if (part_ == Part::directory) packed = {};
  return {};
}

}  // namespace ringlet
