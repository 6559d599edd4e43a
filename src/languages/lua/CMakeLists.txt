drom_language(lua
  LIBRARY lua5.4 lua5.4/lua.hpp
  PACKAGES liblua5.4-dev)
