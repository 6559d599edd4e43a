drom_connector(sftp
  LIBRARY ssh libssh/libssh.h
  PACKAGES libssh-dev
  SERVERS sftp)

# The suite of file: once more, without the cases that need flock, inodes or nanoseconds.
if(DROM_SFTP AND DROM_TESTS)
  target_compile_definitions(file_test PRIVATE DROM_SFTP=1)
endif()
