// Script: the statements of a file or a pipe, one after the other, however long it is; and the lines that stand behind one of them.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "cli/shell/statement_splitter.h"
#include "core/base/result.h"

namespace ringlet::cli {

class Script {
 public:
  static Result<Script> open(const std::string& path);  // "-": stdin, or what is typed

  Result<bool> next();  // to the next statement; false behind the last one, whose `;` may be left out
  const std::string& statement() const { return statement_; }
  size_t line() const { return splitter_.line(); }   // where it begins
  const std::string& name() const { return name_; }  // of the file; "" of stdin

  Result<std::string> next_line();  // of what follows the statement, with its end; "" behind the last one

 private:
  using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;
  Script(std::string name, File file) : name_(std::move(name)), file_(std::move(file)) {}
  Status read_on();

  std::string name_;
  File file_;
  StatementSplitter splitter_;
  std::string statement_;
  bool ended_ = false;
};

}  // namespace ringlet::cli
