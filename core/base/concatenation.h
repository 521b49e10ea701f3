// Concatenation of strings, out of line. Overload resolution prefers these functions to the standard library's templates, and they give
// the same results. Thousands of messages are built this way, and the templates would be inlined into each of them.
#pragma once

#include <string>

namespace ringlet {

std::string operator+(std::string&& left, std::string&& right);
std::string operator+(std::string&& left, const std::string& right);
std::string operator+(std::string&& left, const char* right);
std::string operator+(const std::string& left, std::string&& right);
std::string operator+(const std::string& left, const std::string& right);
std::string operator+(const std::string& left, const char* right);
std::string operator+(const char* left, std::string&& right);
std::string operator+(const char* left, const std::string& right);

}  // namespace ringlet
