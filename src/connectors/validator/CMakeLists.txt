drom_connector(validator USES xml)
