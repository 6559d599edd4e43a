drom_connector(dataformat)
