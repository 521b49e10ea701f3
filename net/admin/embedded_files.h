// The files of web/ that are compiled into the binary. toolchains/cmake/web.cmake generates the two lists.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace ringlet::http {

struct EmbeddedFile {
  std::string_view path, type;  // the URL path and the media type
  bool gzipped = false;
  std::span<const unsigned char> bytes;

  std::string_view stored() const { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }
  std::string content() const;  // decompressed
};

std::span<const EmbeddedFile> console_files();
std::span<const EmbeddedFile> manual_files();  // under /docs/

}  // namespace ringlet::http
