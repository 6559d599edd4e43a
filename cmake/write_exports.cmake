# Script: writes the linker script OUTPUT, by which a program exports the C++ symbols of the shared MODULES.
# Those that a module defines are included, so that inline variables exist once. The version tag keeps other
# libraries from binding to the program's copy of the C++ runtime.
execute_process(COMMAND ${NM} --dynamic --format=posix ${MODULES} OUTPUT_VARIABLE table COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "\n(_Z|__cxa_|__gxx_|__once_|__dynamic_cast)[^ @\n]* [UVWu]" all "\n${table}")
list(REMOVE_DUPLICATES all)
set(needed ${all})
list(FILTER needed INCLUDE REGEX " U$")
list(TRANSFORM needed REPLACE " .$" "")
list(TRANSFORM all REPLACE " .$" "")
list(JOIN needed "" needed)
file(WRITE ${OUTPUT} "EXTERN(${needed})\nVERSION { DROM { global: ${all};\nlocal: *; }; }\n")
