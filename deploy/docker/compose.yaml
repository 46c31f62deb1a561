# DB_PASSWORD=... docker compose -f deploy/docker/compose.yaml up --build
name: nebis
services:
  gateway:
    build: {context: ../.., dockerfile: deploy/docker/Dockerfile}
    image: nebis
    # For your own service, replace --demo with --upstream=http://NAME:PORT.
    command: [gateway, --demo, --config, /etc/nebis/nebis.yaml]
    environment:
      DB_PASSWORD: ${DB_PASSWORD:?choose a password for PostgreSQL}
    volumes: ["./nebis.yaml:/etc/nebis/nebis.yaml:ro"]
    ports: ["127.0.0.1:8080:8080"]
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
      POSTGRES_PASSWORD: ${DB_PASSWORD:?choose a password for PostgreSQL}
    volumes: ["records:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, nebis]
      interval: 2s
      retries: 30
  redis:
    image: redis:7
    restart: unless-stopped
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 2s
      retries: 30
volumes:
  records:
