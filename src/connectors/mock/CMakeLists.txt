drom_connector(mock)
