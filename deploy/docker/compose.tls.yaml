# The three nodes with TLS only:
#   ./make-certificates && docker compose -f compose.yaml -f compose.tls.yaml up -d
x-node: &node
  entrypoint: >-
    balsa-entrypoint --port 0 --tls-port 6379 --tls-ca-cert-file /tls/ca.crt
    --tls-cert-file /tls/node.crt --tls-key-file /tls/node.key
  volumes: ["./tls/files:/tls:ro"]

services:
  balsa: *node
  balsa-2: *node
  balsa-3: *node
