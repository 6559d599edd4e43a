drom_format(csv)
