drom_format(form)
