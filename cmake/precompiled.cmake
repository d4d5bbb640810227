# Precompiled headers, one set for each kind of systole_compile_as. A third of the time for a file is spent on the same headers of the
# standard library, fmt, Boost and GoogleTest. Only the presets quick and sanitized use them. They contain no header of Systole, but
# would hide a missing #include of a library: the test missing_includes and the presets dev and release find it.
option(SYSTOLE_PCH "Precompile the headers that most files include" OFF)
if(NOT SYSTOLE_PCH)
  return()
endif()

# systole_precompiled(KIND USES… HEADERS…). GCC can only use them with the same compiler options; -Winvalid-pch reports a difference.
function(systole_precompiled kind)
  cmake_parse_arguments(arg "" "" "USES;HEADERS" ${ARGN})
  set(source ${CMAKE_BINARY_DIR}/${kind}_pch.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${kind}_pch OBJECT ${source})
  target_link_libraries(${kind}_pch PRIVATE house Boost::headers ${arg_USES})
  systole_optimize_as(${kind}_pch ${kind})
  # Without a time in them, the same headers make the same file, and ccache recognizes it.
  target_compile_options(${kind}_pch PRIVATE $<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>)
  target_precompile_headers(${kind}_pch PRIVATE <algorithm> <array> <charconv> <chrono> <deque> <filesystem> <functional> <map> <memory> <optional> <set>
    <string> <variant> <vector> <fmt/format.h> <boost/system/result.hpp> ${arg_HEADERS})
endfunction()

systole_precompiled(core)
systole_precompiled(outer)
systole_precompiled(shell HEADERS <boost/asio/io_context.hpp> <boost/asio/ip/udp.hpp> <boost/asio/local/stream_protocol.hpp>
  <boost/asio/post.hpp> <boost/asio/posix/stream_descriptor.hpp> <boost/asio/read.hpp> <boost/asio/signal_set.hpp>
  <boost/asio/steady_timer.hpp> <boost/asio/write.hpp>)
if(BUILD_TESTING)
  systole_precompiled(test USES GTest::gtest HEADERS <gtest/gtest.h>)
endif()
