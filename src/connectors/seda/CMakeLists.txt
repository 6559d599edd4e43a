drom_connector(seda)
