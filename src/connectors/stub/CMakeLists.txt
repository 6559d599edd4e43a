drom_connector(stub)
