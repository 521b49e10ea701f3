// What happens when a library throws: nothing in this program catches, so the process says what it was and ends. The C++ library's own
// function (wrapped by the linker, see CMakeLists.txt) would look for a way up through tables that the binary does not have.
#include <cstdio>
#include <cstdlib>
#include <typeinfo>

extern "C" [[noreturn]] void __wrap___cxa_throw(void*, std::type_info* type, void (*)(void*));
extern "C" void __wrap___cxa_throw(void*, std::type_info* type, void (*)(void*)) {
  std::fprintf(stderr, "ringlet: internal error: uncaught exception of type %s\n", type->name());
  std::abort();
}
