drom_language(xpath
  USES xml
  PACKAGES libxml2-dev)
