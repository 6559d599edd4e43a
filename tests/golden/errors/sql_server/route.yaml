- beans:
    - name: own
      type: drom.sqlserver
    - name: driver
      type: com.microsoft.sqlserver.jdbc.SQLServerDataSource
    - name: pool
      type: com.zaxxer.hikari.HikariDataSource
      properties:
        jdbcUrl: jdbc:sqlserver://db:1433;databaseName=shop;password=secret
