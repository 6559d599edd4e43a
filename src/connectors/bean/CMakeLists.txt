drom_connector(bean)
