drom_connector(file HEADERS file.)
