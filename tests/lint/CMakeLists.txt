find_package(Python3 REQUIRED COMPONENTS Interpreter)

# house_test(name SCRIPT arguments...): a check of the tree itself.
function(house_test name script)
  add_test(NAME house/${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN}
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(house/${name} PROPERTIES TIMEOUT 120 LABELS house)
  troupe_quick(house/${name})
endfunction()

house_test(layers-self-test layer_check.py --self-test)
house_test(layers layer_check.py ${PROJECT_SOURCE_DIR})
house_test(tidy-self-test tidy_check.py --self-test)
house_test(tidy tidy_check.py ${PROJECT_SOURCE_DIR})
house_test(type-names-self-test type_names.py --self-test)
house_test(type-names type_names.py ${PROJECT_SOURCE_DIR})
house_test(docs-self-test docs_check.py --self-test)
house_test(docs docs_check.py ${PROJECT_SOURCE_DIR})
