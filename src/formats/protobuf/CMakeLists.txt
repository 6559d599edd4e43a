if(DROM_PROTOBUF)
  drom_format(protobuf PACKAGES libprotobuf-dev libprotoc-dev)
endif()
