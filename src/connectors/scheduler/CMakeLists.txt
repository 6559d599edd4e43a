drom_connector(scheduler)
