drom_connector(exec)
