drom_connector(log)
