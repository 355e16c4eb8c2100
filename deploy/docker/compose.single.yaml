# One node, for development: docker compose -f compose.single.yaml up -d
name: balsa-single

services:
  balsa:
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
    command: --raft.addr balsa:6379 --raft.init yes
    environment: [BALSA_PASSWORD]
    mem_limit: 1g
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:8001:8001"]
    restart: unless-stopped
    volumes: ["data:/data"]

volumes:
  data:
