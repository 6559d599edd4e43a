# The steps of install_consumer; any failure ends it.
set(work ${BUILD_DIR}/install_consumer)
file(REMOVE_RECURSE ${work})

function(run)
  execute_process(COMMAND ${ARGN} RESULT_VARIABLE code OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT code EQUAL 0)
    message(FATAL_ERROR "${ARGN}\n${output}")
  endif()
endfunction()

run(${CMAKE_COMMAND} --install ${BUILD_DIR} --prefix ${work}/prefix)

# A package that names its build tree works only on the machine that made it.
file(GLOB_RECURSE package_files ${work}/prefix/*.cmake)
cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH tests)
cmake_path(GET tests PARENT_PATH source)
foreach(file ${package_files})
  file(READ ${file} text)
  foreach(leak ${BUILD_DIR} ${source})
    string(FIND "${text}" "${leak}" at)
    if(NOT at EQUAL -1)
      message(FATAL_ERROR "${file} names ${leak}")
    endif()
  endforeach()
endforeach()

# consumer(NAME FOLDER OPTION...): builds the project of FOLDER in install_consumer/NAME and runs its tests.
function(consumer name folder)
  run(${CMAKE_COMMAND} -S ${folder} -B ${work}/${name} -G Ninja -DCMAKE_PREFIX_PATH=${work}/prefix ${ARGN})
  run(${CMAKE_COMMAND} --build ${work}/${name})
  run(${CMAKE_CTEST_COMMAND} --test-dir ${work}/${name} --output-on-failure)
endfunction()

run(${PYTHON} -B ${tests}/docs/pages.py ${source}/README.md ${work}/pages/readme)
run(${PYTHON} -B ${tests}/docs/pages.py ${source}/docs/guide/cpp.md ${work}/pages/guide)
file(COPY ${tests}/install/CMakeLists.txt DESTINATION ${work}/pages/readme)

set(ours -DCMAKE_CXX_COMPILER=${CXX} -DCMAKE_EXE_LINKER_FLAGS=${LINKER_FLAGS})
file(REAL_PATH ${CXX} compiler)
cmake_path(GET compiler PARENT_PATH tools)  # where g++ finds lld
set(theirs -DCMAKE_CXX_COMPILER=g++ "-DCMAKE_EXE_LINKER_FLAGS=${LINKER_FLAGS} -B${tools}")
if(SANITIZE)
  set(sanitize -fsanitize=${SANITIZE})
  list(APPEND ours -DCMAKE_CXX_FLAGS=${sanitize})
  set(theirs ${ours})
endif()

# The quickstart in C++ is the project of `drom init cpp`, built and tested by the commands that it prints. The environment
# has the settings, so that the commands stand as they are.
execute_process(COMMAND ${work}/prefix/bin/drom init cpp project WORKING_DIRECTORY ${work}
  OUTPUT_VARIABLE printed OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE ".*Next:\n" "" printed "${printed}")
string(REPLACE "\n" " && " printed "${printed}")
run(env -C ${work} CMAKE_PREFIX_PATH=${work}/prefix CMAKE_GENERATOR=Ninja
  CXX=${CXX} CXXFLAGS=${sanitize} LDFLAGS=${LINKER_FLAGS} sh -c "${printed}")
file(CREATE_LINK project/build ${work}/quickstart_cpp SYMBOLIC)

consumer(readme ${work}/pages/readme ${ours} -DCLIENTS=${CLIENTS})
consumer(guide ${work}/pages/guide ${theirs})
# The default linker needs ten seconds for a program, so it links one: that which docs_cpp runs.
run(${CMAKE_COMMAND} ${work}/guide -DCMAKE_EXE_LINKER_FLAGS=)
run(${CMAKE_COMMAND} --build ${work}/guide --target shop)
