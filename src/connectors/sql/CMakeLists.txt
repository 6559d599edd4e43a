drom_connector(sql HEADERS sql.)
