drom_connector(controlbus)
