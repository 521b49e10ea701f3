// The text of a file or of stdin, read in pieces and decoded by text_decoder.h. Offsets count the bytes of the text as it is handed out.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cli/client/text_decoder.h"
#include "core/compression/gzip_stream.h"
#include "core/compression/zip_stream.h"

namespace ringlet::cli {

// It is called again and again while a pipe has nothing to read, until it returns false or fails. It may be empty.
using IdleWork = std::function<Result<bool>()>;
// Gives the next piece of a text that is in no file of its own; empty at the end.
using TextPieces = std::function<Result<std::string>(const IdleWork&)>;

class TextInput {
 public:
  // "-" is stdin, or what `pieces` gives. `encoding` is of files without a byte order mark. A pipe is not read before read().
  // With `unpacks`, the text may be gzipped, or the only file of a zip archive.
  static Result<std::unique_ptr<TextInput>> open(const std::string& path, Encoding encoding, TextPieces pieces = {},
                                                 bool unpacks = false);
  ~TextInput();

  void set_idle_work(IdleWork work) { idle_work_ = std::move(work); }

  Result<Bytes> read();                         // the next piece; empty at the end
  Result<BytesView> peek(size_t bytes);         // what read() returns next: at least that much, unless the text ends
  Result<uint64_t> skip_lines(uint64_t count);  // returns how many bytes they had
  // A later run can go on at an offset: of files whose bytes are the text's.
  bool can_go_on() const { return is_file_ && !gzip_ && !zip_ && decoder_.encoding() == Encoding::utf8; }
  Status skip_to(uint64_t offset);                   // REQUIRES: can_go_on()
  const std::string& name() const { return path_; }  // "stdin", or the file's
  uint64_t bytes() const { return bytes_; }          // of the file; 0 where nobody knows
  uint64_t bytes_read() const { return bytes_read_; }
  int64_t changed_ns() const { return changed_ns_; }

 private:
  TextInput(const std::string& path, Encoding encoding, TextPieces pieces)
      : path_(path), pieces_(std::move(pieces)), decoder_(path, encoding) {}
  Result<Bytes> read_raw();
  Result<Bytes> read_unpacked();
  Result<Bytes> unpack();
  Status begin_zip();
  std::string path_;
  TextPieces pieces_;  // instead of fd_
  IdleWork idle_work_;
  int fd_ = -1;
  bool may_be_packed_ = false;  // until the first bytes have been read
  std::unique_ptr<GzipStream> gzip_;
  std::unique_ptr<ZipStream> zip_;
  Bytes packed_;  // read and not yet decompressed
  TextDecoder decoder_;
  Bytes ahead_;  // decoded and not yet handed out
  bool is_file_ = false, ended_ = false;
  uint64_t bytes_ = 0, bytes_read_ = 0;
  int64_t changed_ns_ = 0;
};

// All of a small file, such as a schema or settings. Errors are those of read_whole_file() and of the decoder.
Result<std::string> read_text_file(const std::string& path);

}  // namespace ringlet::cli
