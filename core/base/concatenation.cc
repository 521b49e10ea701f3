// Each overload forwards to the standard library's.
#include "core/base/concatenation.h"

#include <utility>

namespace ringlet {

std::string operator+(std::string&& left, std::string&& right) {
  return std::operator+(std::move(left), std::move(right));
}
std::string operator+(std::string&& left, const std::string& right) { return std::operator+(std::move(left), right); }
std::string operator+(std::string&& left, const char* right) { return std::operator+(std::move(left), right); }
std::string operator+(const std::string& left, std::string&& right) { return std::operator+(left, std::move(right)); }
std::string operator+(const std::string& left, const std::string& right) { return std::operator+(left, right); }
std::string operator+(const std::string& left, const char* right) { return std::operator+(left, right); }
std::string operator+(const char* left, std::string&& right) { return std::operator+(left, std::move(right)); }
std::string operator+(const char* left, const std::string& right) { return std::operator+(left, right); }

}  // namespace ringlet
