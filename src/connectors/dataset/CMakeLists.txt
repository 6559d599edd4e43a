drom_connector(dataset)
