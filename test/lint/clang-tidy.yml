Checks:
  - bugprone-*
  - clang-analyzer-*
  - misc-redundant-expression
  - performance-*
  - readability-duplicate-include
  - readability-inconsistent-declaration-parameter-name
  - readability-misleading-indentation
  - readability-redundant-control-flow
  # PostgreSQL's style or its macros need these.
  - -bugprone-assignment-in-if-condition
  - -bugprone-easily-swappable-parameters
  - -bugprone-multi-level-implicit-pointer-conversion
  - -performance-enum-size
  - -performance-no-int-to-ptr
  # The compiler checks conversions in the core, and the server's types mix freely.
  - -bugprone-implicit-widening-of-multiplication-result
  - -bugprone-narrowing-conversions
  # This asks for the functions of Annex K, which glibc lacks.
  - -clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling
HeaderFilterRegex: ''
WarningsAsErrors: '*'
