drom_format(json_lines)
