# One node, for development: docker compose -f compose.single.yaml up -d
# Programs use redis://127.0.0.1:6001, or redis://balsa:7379 from another container.
name: balsa-single

services:
  balsa:
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
    command: --raft.addr balsa:6379 --raft.init yes --raft.standalone-port 7379
    environment: [BALSA_PASSWORD]
    mem_limit: 1g
    ports: ["127.0.0.1:6001:7379", "127.0.0.1:6379:6379", "127.0.0.1:8001:8001"]
    restart: unless-stopped
    volumes: ["data:/data"]

volumes:
  data:
