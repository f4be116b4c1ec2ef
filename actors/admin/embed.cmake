# cmake -D "NAMES=index.html;..." -D "FILES=web/index.html;..." -D OUT=assets.cpp -P embed.cmake: defines embedded_assets().
set(arrays "")
set(rows "")
foreach(name path IN ZIP_LISTS NAMES FILES)
  string(MAKE_C_IDENTIFIER "asset_${name}" array)
  file(READ ${path} content)
  string(APPEND arrays "const char ${array}[] = R\"end_of_asset(${content})end_of_asset\";\n")
  string(APPEND rows "  {\"${name}\", {${array}, sizeof ${array} - 1}},\n")
endforeach()
file(WRITE ${OUT} "#include \"actors/admin/assets.hpp\"
#pragma GCC diagnostic ignored \"-Woverlength-strings\"

namespace troupe::admin {

${arrays}
const asset all_assets[] = {
${rows}};

std::span<const asset> embedded_assets() { return all_assets; }

} // namespace troupe::admin
")
