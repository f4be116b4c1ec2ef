# What the test package/outside runs: check what package/install has laid down, configure, build, run.
set(prefix ${WORK}/prefix)
set(build ${WORK}/build)
file(REMOVE_RECURSE ${build})

function(run)
  execute_process(COMMAND ${ARGV} RESULT_VARIABLE code OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(code)
    list(JOIN ARGV " " command)
    message(FATAL_ERROR "${command}: ${code}\n${output}")
  endif()
endfunction()

foreach(pattern include/troupe/runtime/base/bytes.hpp include/troupe/node_options.hpp
                include/troupe/producer.hpp include/troupe/consumer.hpp include/troupe/embedded_node.hpp
                include/troupe/remote_cluster.hpp include/troupe/test_node.hpp lib/*troupe_runtime_base.a share/troupe/topologies/three-nodes.toml
                share/doc/troupe/LICENSE
                ${BINARY})
  file(GLOB_RECURSE found ${prefix}/${pattern})
  if(NOT found)
    message(FATAL_ERROR "nothing was installed as ${pattern}")
  endif()
endforeach()
file(GLOB_RECURSE others ${prefix}/include/troupe/tests/* ${prefix}/include/*.cpp)
if(others)
  message(FATAL_ERROR "does not belong into a package: ${others}")
endif()

foreach(header runtime/metadata/image.hpp actors/interface/session_messages.hpp cli/help/kafka_spellings.hpp)
  if(EXISTS ${prefix}/include/troupe/${header})
    message(FATAL_ERROR "the internal header ${header} was installed")
  endif()
endforeach()

file(GLOB_RECURSE libraries ${prefix}/libtroupe_lua.a ${prefix}/libtroupe_actors_builtin.a)
execute_process(COMMAND nm --extern-only ${libraries} OUTPUT_VARIABLE symbols COMMAND_ERROR_IS_FATAL ANY)
if(symbols MATCHES " [A-Z] (_Z[0-9]+)?lua[A-Za-z_]+")
  message(FATAL_ERROR "would clash with a program's own Lua:${CMAKE_MATCH_0}")
endif()

run(${CMAKE_COMMAND} -S ${SOURCE} -B ${build} -G ${GENERATOR} -DCMAKE_CXX_COMPILER=${COMPILER}
    -DCMAKE_PREFIX_PATH=${prefix} -DTROUPE_EXPECTED=${VERSION})
run(${CMAKE_COMMAND} --build ${build})
run(${build}/outside)
if(BINARY)
  run(${prefix}/${BINARY} --version)
endif()
