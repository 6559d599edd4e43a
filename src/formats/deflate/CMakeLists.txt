drom_format(deflate)
