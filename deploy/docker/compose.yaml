# Three nodes on this machine: redis://127.0.0.1:6001 to 6003 for programs, main ports 5001 to 5003, and
# consoles on 8001 to 8003. Other containers use redis://balsa:7379.
# Set BALSA_PASSWORD and BALSA_CLUSTER_PASSWORD before you publish them beyond 127.0.0.1.
name: balsa

x-node: &node
  build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
  environment: [BALSA_PASSWORD, BALSA_CLUSTER_PASSWORD]
  mem_limit: 1g
  restart: unless-stopped
  stop_grace_period: 30s
  ulimits: { nofile: 65536 }

services:
  balsa:
    <<: *node
    command: >-
      --raft.addr balsa:6379 --raft.peers balsa:6379,balsa-2:6379,balsa-3:6379
      --raft.standalone-port 7379
    ports: ["127.0.0.1:6001:7379", "127.0.0.1:5001:6379", "127.0.0.1:8001:8001"]
    volumes: ["data-1:/data"]
  balsa-2:
    <<: *node
    command: >-
      --raft.addr balsa-2:6379 --raft.peers balsa:6379,balsa-2:6379,balsa-3:6379
      --raft.standalone-port 7379
    ports: ["127.0.0.1:6002:7379", "127.0.0.1:5002:6379", "127.0.0.1:8002:8001"]
    volumes: ["data-2:/data"]
  balsa-3:
    <<: *node
    command: >-
      --raft.addr balsa-3:6379 --raft.peers balsa:6379,balsa-2:6379,balsa-3:6379
      --raft.standalone-port 7379
    ports: ["127.0.0.1:6003:7379", "127.0.0.1:5003:6379", "127.0.0.1:8003:8001"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:
