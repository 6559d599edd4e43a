drom_connector(aws2_sqs
  SERVERS aws2_sqs aws2_sns
  CHAOS aws2_sqs=15 aws2_sns=7)
