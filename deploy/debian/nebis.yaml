# The configuration of nebis-gateway.service. Set `upstream`, then run:
#
#   systemctl enable --now nebis-gateway
#
# `systemctl reload nebis-gateway` applies changes to routes, callers and upstreams; others need a restart.
# `nebis config schema` describes every key.
nebis:
  idempotent:
    # Name the service before its first start if it will share a database with others. To name it later, also set
    # `previous-service: unnamed`.
    # service: shop
    gateway:
      # Your service. Clients must not be able to reach it directly.
      upstream: http://127.0.0.1:3000
      # Write 0.0.0.0:8080 to accept clients from other machines.
      listen: 127.0.0.1:8080
      # The dashboard, /healthz and /metrics. Without a login, the dashboard needs the token in /run/nebis/.
      # admin: 127.0.0.1:9090

      # Every write with an Idempotency-Key header is protected. A route can also require the key.
      # routes:
      #   createOrder:
      #     paths: [/orders]
      #     caller: credential-bound

    datasources:
      primary:
        driver: sqlite
        path: /var/lib/nebis/nebis.db
        create-schema: true
        # Several gateways need one shared database. Replace `driver` and `path` with these two keys, and set
        # `service` above. Create the file with: install -m 640 -g nebis /dev/null /etc/nebis/db-password
        # Take the existing records along with `nebis copy`, or their retries run again.
        # url: postgres://nebis@db.internal/nebis
        # password-file: /etc/nebis/db-password
