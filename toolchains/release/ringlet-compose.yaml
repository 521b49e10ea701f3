# A ring of three Ringlet nodes. It needs the files secrets/ring-secret and secrets/admin-password; see "Containers" in the manual.
name: ringlet

x-settings: &settings
  RINGLET_SERVE_MEMBERS: db-0,db-1,db-2
  RINGLET_SERVE_RING_SECRET_FILE: /run/secrets/ring-secret
  RINGLET_SERVE_ADMIN_PASSWORD_FILE: /run/secrets/admin-password
  RINGLET_SERVE_MEMORY: 256M
  # For the health check, and for `docker compose exec db-0 ringlet ...`.
  RINGLET_CLI_USER: admin
  RINGLET_CLI_PASSWORD_FILE: /run/secrets/admin-password

x-node: &node
  image: ringlet:VERSION
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 20s
  read_only: true
  cap_drop: [ALL]
  secrets: [ring-secret, admin-password]
  healthcheck:
    test: [CMD, ringlet, cql, -e, SELECT key FROM system.local]
    interval: 30s
    start_period: 5m

services:
  db-0:
    <<: *node
    environment: {<<: *settings, RINGLET_SERVE_ADVERTISE: db-0}
    volumes: ["db-0:/data"]
    ports: ["127.0.0.1:8080:8080"]
  db-1:
    <<: *node
    environment: {<<: *settings, RINGLET_SERVE_ADVERTISE: db-1}
    volumes: ["db-1:/data"]
  db-2:
    <<: *node
    environment: {<<: *settings, RINGLET_SERVE_ADVERTISE: db-2}
    volumes: ["db-2:/data"]

volumes:
  db-0:
  db-1:
  db-2:

secrets:
  ring-secret:
    file: secrets/ring-secret
  admin-password:
    file: secrets/admin-password
