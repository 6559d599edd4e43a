drom_connector(saga)
