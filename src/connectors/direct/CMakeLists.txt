drom_connector(direct)
