drom_connector(aws2_s3
  SERVERS s3
  CHAOS s3=15)
