drom_format(custom)
