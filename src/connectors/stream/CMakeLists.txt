drom_connector(stream)
