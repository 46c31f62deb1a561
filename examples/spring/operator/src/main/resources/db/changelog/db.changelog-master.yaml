databaseChangeLog:
  - changeSet:
      id: nebis-postgres
      author: nebis
      dbms: postgresql
      # A later starter may change the scripts' comments.
      validCheckSum: ANY
      changes:
        - sqlFile: {path: META-INF/nebis/sql/postgres/schema.sql}
        - sqlFile: {path: META-INF/nebis/sql/postgres/admin.sql}
  - changeSet:
      id: nebis-mysql
      author: nebis
      dbms: mysql, mariadb
      # A later starter may change the scripts' comments.
      validCheckSum: ANY
      changes:
        - sqlFile: {path: META-INF/nebis/sql/mysql/schema.sql}
        - sqlFile: {path: META-INF/nebis/sql/mysql/admin.sql}
  - changeSet:
      id: nebis-grants
      author: nebis
      dbms: postgresql, mysql, mariadb
      changes:
        - sqlFile: {path: db/nebis-grants.sql}
