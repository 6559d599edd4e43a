drom_connector(timer)
