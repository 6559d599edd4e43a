if(DROM_PROTOBUF)
  drom_connector(grpc
    LIBRARY grpc grpc/grpc.h gpr
    PACKAGES libgrpc-dev)
endif()
