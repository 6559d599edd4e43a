drom_language(ref)
