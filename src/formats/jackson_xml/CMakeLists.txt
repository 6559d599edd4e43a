drom_format(jackson_xml USES xml)
