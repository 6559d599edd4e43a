drom_connector(redis
  LIBRARY hiredis hiredis/hiredis.h
  PACKAGES libhiredis-dev
  HEADERS redis.
  SERVERS redis
  CHAOS redis=30)
