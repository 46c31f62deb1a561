# In this folder, create the secrets and start:
#
#   mkdir -m 700 secrets
#   openssl rand -hex 24 >secrets/db-password
#   openssl rand -hex 24 >secrets/redis-password
#   echo "admin:$(openssl passwd -6)" >secrets/dashboard-users
#   chmod 644 secrets/*
#   docker compose up --build
#
# The containers run as other users, so the files need that mode; the folder keeps them private on the host.
# Settle records as `admin` on http://127.0.0.1:9090/, or use the command line:
#
#   docker compose exec gateway nebis records list --status unknown --config /etc/nebis/nebis.yaml
name: nebis
services:
  gateway:
    build: {context: ../.., dockerfile: deploy/docker/Dockerfile}
    image: nebis
    # For your own service, replace --demo with --upstream=http://NAME:PORT.
    command: [gateway, --demo, --config, /etc/nebis/nebis.yaml]
    secrets: [db-password, redis-password, dashboard-users]
    volumes: ["./nebis.yaml:/etc/nebis/nebis.yaml:ro"]
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:9090:9090"]
    healthcheck:  # the image has no curl
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/9090 && printf 'GET /healthz HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.. 200' <&3
      interval: 5s
      start_period: 30s
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    stop_grace_period: 45s  # longer than drain-timeout-millis
    depends_on:
      postgres: {condition: service_healthy}
      redis: {condition: service_healthy}
  postgres:
    image: postgres:15
    environment:
      POSTGRES_USER: nebis
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    secrets: [db-password]
    volumes: ["records:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, nebis]
      interval: 2s
      retries: 30
  redis:
    image: redis:7
    user: redis
    command: [sh, -c, 'exec redis-server --save "" --requirepass "$$(cat /run/secrets/redis-password)"']
    secrets: [redis-password]
    restart: unless-stopped
    healthcheck:
      test: [CMD-SHELL, 'redis-cli ping | grep -q NOAUTH']
      interval: 2s
      retries: 30
volumes:
  records:
secrets:
  db-password: {file: ./secrets/db-password}
  redis-password: {file: ./secrets/redis-password}
  dashboard-users: {file: ./secrets/dashboard-users}
