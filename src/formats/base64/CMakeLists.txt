drom_format(base64)
