drom_connector(webhook)
