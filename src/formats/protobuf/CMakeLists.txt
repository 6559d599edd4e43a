if(DROM_PROTOBUF)
  drom_format(protobuf PACKAGES libprotobuf-dev)
endif()
