dataSources:
  shop:
    dataSourceClassName: com.zaxxer.hikari.HikariDataSource
    jdbcUrl: jdbc:postgresql://$${NEBIS_TEST_POSTGRES::}/postgres
    username: app
    password: app-secret
rules:
  - !SHARDING
    tables:
      orders:
        actualDataNodes: shop.orders_${0..1}
        tableStrategy:
          standard: {shardingColumn: item, shardingAlgorithmName: byLength}
    shardingAlgorithms:
      byLength:
        type: INLINE
        props:
          algorithm-expression: orders_${item.length() % 2}
