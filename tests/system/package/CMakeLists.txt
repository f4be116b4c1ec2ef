# Installs this build to a folder of its own, builds the project in outside/ against it, and runs the result.
set(binary "")
if(TARGET troupe)
  set(binary bin/troupe)
endif()
# tests/system/release uses the same installation.
add_test(NAME package/install COMMAND sh -c [[rm -rf "$2" && "$0" --install "$1" --prefix "$2"]]
  ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/prefix)
set_tests_properties(package/install PROPERTIES TIMEOUT 300 LABELS house FIXTURES_SETUP installed COST 300)
add_test(NAME package/outside COMMAND ${troupe_sandbox} ${CMAKE_COMMAND}
  -D SOURCE=${CMAKE_CURRENT_SOURCE_DIR}/outside -D WORK=${CMAKE_CURRENT_BINARY_DIR}
  -D GENERATOR=${CMAKE_GENERATOR} -D COMPILER=${CMAKE_CXX_COMPILER} -D VERSION=${PROJECT_VERSION}
  -D BINARY=${binary}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/package.cmake)
set_tests_properties(package/outside PROPERTIES TIMEOUT 300 LABELS house FIXTURES_REQUIRED installed)
add_test(NAME package/tutorial COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/tutorial.py ${CMAKE_CURRENT_BINARY_DIR}
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} -DCMAKE_PREFIX_PATH=${CMAKE_CURRENT_BINARY_DIR}/prefix)
set_tests_properties(package/tutorial PROPERTIES TIMEOUT 600 LABELS house FIXTURES_REQUIRED installed
  RESOURCE_LOCK default-ports)
troupe_system_test(package/compile_errors compile_errors.py
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} -DCMAKE_PREFIX_PATH=${CMAKE_CURRENT_BINARY_DIR}/prefix)
set_tests_properties(package/compile_errors PROPERTIES LABELS house FIXTURES_REQUIRED installed)
troupe_slow(package/compile_errors package/outside package/tutorial)
