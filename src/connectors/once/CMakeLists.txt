drom_connector(once)
