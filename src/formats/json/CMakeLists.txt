drom_format(json)
