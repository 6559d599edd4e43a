drom_format(avro)
