// Script: the statements of a file or a pipe, one after the other, however long it is; and the lines that stand behind one of them.
#pragma once

#include <memory>
#include <string>

#include "cli/client/text_input.h"
#include "cli/shell/statement_splitter.h"
#include "core/base/result.h"

namespace ringlet::cli {

class Script {
 public:
  static Result<Script> open(const std::string& path,
                             Encoding encoding = Encoding::utf8);  // "-": stdin, or what is typed

  Result<bool> next(Language language =
                        Language::cql);  // to the next statement; false behind the last one, whose `;` may be left out
  const std::string& statement() const { return statement_; }
  size_t line() const { return splitter_.line(); }   // where it begins
  const std::string& name() const { return name_; }  // of the file; "" of stdin

  Result<std::string> next_line();  // of what follows the statement, with its end; "" behind the last one

 private:
  Script(std::string name, std::unique_ptr<TextInput> input) : name_(std::move(name)), input_(std::move(input)) {}
  Status read_on();

  std::string name_;
  std::unique_ptr<TextInput> input_;
  StatementSplitter splitter_;
  std::string statement_;
  bool ended_ = false;
};

}  // namespace ringlet::cli
