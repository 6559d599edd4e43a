if(DROM_PROTOBUF)
  drom_format(schema_registry)
endif()
