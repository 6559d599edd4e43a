drom_language(tokenize)
