drom_connector(language)
