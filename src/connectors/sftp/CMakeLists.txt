drom_connector(sftp
  LIBRARY ssh libssh/libssh.h
  PACKAGES libssh-dev
  SERVERS sftp)

# The suite of file: once more, without the cases that need flock or inodes, and one that makes 100,000 files.
if(DROM_SFTP AND DROM_TESTS)
  target_compile_definitions(file_test PRIVATE DROM_SFTP=1)
  set(local_only *Kill*:*DeadProcess*:*ReturnBesideTheNextOne:*NeitherReadNorWritten:*AnyNumberOfOthers)
  add_test(NAME sftp_files COMMAND ${CMAKE_COMMAND} -E env DROM_SERVERS=sftp DROM_FILES_OVER_SFTP=1
    ${PROJECT_SOURCE_DIR}/tests/support/with_servers.sh $<TARGET_FILE:file_test>
    --gtest_filter=FileConsumer.*:FileDeliveries.*:FileProducer.*:FileText*-${local_only})
  set_tests_properties(sftp_files PROPERTIES LABELS system SKIP_RETURN_CODE 77)
endif()
