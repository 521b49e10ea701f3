# The bugprone and coroutine checks. Those that are left out report this project's conventions rather than mistakes:
#   easily-swappable-parameters   reports any two neighbouring parameters of one type
#   unchecked-optional-access     does not know MUST and REQUIRE
#   suspicious-include            the files are checked in units, which include .cc files
#   random-generator-seed         tests use fixed seeds on purpose, and the product draws from Env
#   throwing-static-initialization  reports every constant string; a failed allocation ends the process anywhere
#   avoid-capturing-lambda-coroutines, avoid-reference-coroutine-parameters: a caller keeps both alive until the Task ends (core/env/task.h)
Checks: >
  -*, bugprone-*, -bugprone-easily-swappable-parameters, -bugprone-unchecked-optional-access, -bugprone-suspicious-include,
  -bugprone-random-generator-seed, -bugprone-throwing-static-initialization,
  cppcoreguidelines-no-suspend-with-lock, misc-coroutine-hostile-raii
WarningsAsErrors: "*"
HeaderFilterRegex: ".*"
CheckOptions:
  bugprone-implicit-widening-of-multiplication-result.IgnoreConstantIntExpr: true
  bugprone-narrowing-conversions.WarnOnEquivalentBitWidth: false
  bugprone-narrowing-conversions.WarnOnIntegerToFloatingPointNarrowingConversion: false
