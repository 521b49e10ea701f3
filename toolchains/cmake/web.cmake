# embed_web(target): compiles the console (web/) and the manual (web/docs/) into the target, as one generated source file each, so that
# a changed page recompiles only its own bytes. net/admin/embedded_files.h declares what those files define.
#
# Files are compressed with gzip, except index.html and the formats that are compressed already. The console's files are served under a
# hash of them all, so a browser may cache them for ever; index.html has VERSION in place of that hash. The manual is served under /docs/.
# The same files give the same bytes on every machine. The build runs this file as a script (-DOUT=... -DNAME=... -DFILES=... -P).
if(CMAKE_SCRIPT_MODE_FILE)
  set(types html "text/html" js "text/javascript" css "text/css" svg "image/svg+xml" txt "text/plain" md "text/plain"
            woff2 "font/woff2" png "image/png")
  separate_arguments(FILES UNIX_COMMAND "${FILES}")
  if(NOT FOLDER)
    set(hashes)
    foreach(file IN LISTS FILES)
      file(SHA256 ${file} hash)
      string(APPEND hashes ${hash})
    endforeach()
    string(SHA256 version ${hashes})
    string(SUBSTRING ${version} 0 16 FOLDER)
  endif()
  set(arrays)
  set(list)
  foreach(file IN LISTS FILES)
    cmake_path(GET file FILENAME name)
    cmake_path(GET file EXTENSION LAST_ONLY extension)
    string(SUBSTRING ${extension} 1 -1 extension)
    list(FIND types ${extension} at)
    math(EXPR at "${at} + 1")
    list(GET types ${at} type)
    set(path "/${FOLDER}/${name}")
    set(packed true)
    if(extension MATCHES "^(html|png|woff2)$")
      set(packed false)
    endif()
    if(name STREQUAL "index.html")
      set(path "/")
      file(READ ${file} text)
      string(REPLACE "VERSION" ${FOLDER} text "${text}")
      file(WRITE ${OUT}.page "${text}")
      set(file ${OUT}.page)
    endif()
    if(NOT packed)
      file(READ ${file} hex HEX)
    else()
      execute_process(COMMAND gzip -9n INPUT_FILE ${file} OUTPUT_FILE ${OUT}.gz COMMAND_ERROR_IS_FATAL ANY)
      file(READ ${OUT}.gz hex HEX)
    endif()
    string(REGEX REPLACE "(..)" "0x\\1," numbers "${hex}")
    string(MAKE_C_IDENTIFIER "${name}" identifier)
    string(APPEND arrays "constexpr unsigned char k_${identifier}[] = {${numbers}};\n")
    string(APPEND list "    {\"${path}\", \"${type}\", ${packed}, k_${identifier}},\n")
  endforeach()
  file(WRITE ${OUT} "#include \"net/admin/embedded_files.h\"\nnamespace ringlet::http {\n${arrays}"
                    "constexpr EmbeddedFile kFiles[] = {\n${list}};\n"
                    "std::span<const EmbeddedFile> ${NAME}() { return kFiles; }\n}\n")
  return()
endif()

# embed_files(target name folder glob...): defines the function name(), which lists these files. An empty folder means their hash.
function(embed_files target name folder)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/)
  file(GLOB files CONFIGURE_DEPENDS ${ARGN})
  set(out ${CMAKE_BINARY_DIR}/generated/net/admin/${name}.cc)
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/generated/net/admin)
  list(JOIN files " " joined)
  add_custom_command(OUTPUT ${out} DEPENDS ${files} ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
    COMMAND ${CMAKE_COMMAND} "-DFILES=${joined}" -DNAME=${name} -DFOLDER=${folder} -DOUT=${out} -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE} VERBATIM)
  target_sources(${target} PRIVATE ${out})
  set_source_files_properties(${out} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()

function(embed_web target)
  embed_files(${target} console_files "" web/*.html web/*.js web/*.css web/*.svg web/*.txt web/*.woff2)
  embed_files(${target} manual_files docs web/docs/*.md web/docs/*.txt web/docs/*.svg web/docs/sensor-*.png)  # console.png is only for the README
endfunction()
