drom_connector(cron)
