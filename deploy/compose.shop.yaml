# A market on one machine in which strangers can only read items (docs/operate/containers.md):
#
#     export SHOP_ORIGIN=https://shop.example
#     docker volume create bazaar-shop-archive
#     docker compose --file deploy/compose.shop.yaml up --detach
#     docker compose --file deploy/compose.shop.yaml exec bazaar bazaar key add web --scope checkout
#
# The last command prints the key for your shop's server.
#
# Keys and tokens travel in a header, so the port is published only to this machine: put a proxy with TLS before it (docs/operate/https-and-proxies.md).
# Connections from this machine reach the container from the network's gateway, so that is the address of the trusted proxy.

name: bazaar-shop

services:
  bazaar:
    image: bazaar
    build:
      context: ..
      dockerfile: deploy/Containerfile
    restart: unless-stopped
    stop_grace_period: 20s
    read_only: true
    tmpfs: [/tmp]
    # For your own items, mount a market file and add `--market=FILE` before the first start.
    command:
      - up
      - --host=0.0.0.0
      - --min-access=shop
      - --allow-origin=${SHOP_ORIGIN:?}
      - --trust-proxy=172.30.80.1
    environment:
      BAZAAR_ARCHIVE: /archive
      BAZAAR_PRINT: json
    ports: ["127.0.0.1:8000:8000"]
    volumes: [data:/data, archive:/archive]

networks:
  default:
    ipam:
      config:
        - subnet: 172.30.80.0/24
          gateway: 172.30.80.1

volumes:
  data:
  # External, so that `down --volumes` leaves it.
  archive:
    name: bazaar-shop-archive
    external: true
