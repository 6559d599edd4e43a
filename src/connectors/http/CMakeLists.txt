drom_connector(http HEADERS http.)
