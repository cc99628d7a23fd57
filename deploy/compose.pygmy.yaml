# The published system Pygmy, with one container for each server and one for the client (docs/operate/containers.md#exact-rules).
# UNSAFE, for teaching: this protocol oversells and loses orders, and anyone who reaches a server may change the stock.
#
#     docker build --file deploy/Containerfile --tag bazaar .
#     docker compose --file deploy/compose.pygmy.yaml up

name: pygmy

x-container: &container
  image: bazaar
  pull_policy: never
  stop_grace_period: 10s
  read_only: true
  tmpfs: [/tmp]

# A server is healthy once it accepts connections. An HTTP request would show up in its log.
x-server: &server
  <<: *container
  healthcheck:
    test:
      - CMD
      - node
      - --eval
      - >-
        const [host, port] = require("/addresses.json")[os.hostname()].split(":");
        net.connect(port, host, process.exit);
    interval: 3s
    start_period: 60s

x-addresses: &addresses ./pygmy-addresses.json:/addresses.json:ro

services:
  catalog-1:
    <<: *server
    hostname: catalog-1
    command: tier pygmy catalog 1 --addresses /addresses.json
    volumes: [catalog-1:/data, *addresses]

  catalog-2:
    <<: *server
    hostname: catalog-2
    command: tier pygmy catalog 2 --addresses /addresses.json
    volumes: [catalog-2:/data, *addresses]
    depends_on:
      catalog-1: { condition: service_healthy }

  order-1:
    <<: *server
    hostname: order-1
    command: tier pygmy order 1 --addresses /addresses.json
    volumes: [order-1:/data, *addresses]
    depends_on:
      catalog-2: { condition: service_healthy }

  order-2:
    <<: *server
    hostname: order-2
    command: tier pygmy order 2 --addresses /addresses.json
    volumes: [order-2:/data, *addresses]
    depends_on:
      catalog-2: { condition: service_healthy }

  frontend-1:
    <<: *server
    hostname: frontend-1
    command: tier pygmy frontend 1 --addresses /addresses.json
    volumes: [frontend-1:/data, *addresses]
    ports: ["127.0.0.1:3213:3213"]
    depends_on:
      order-1: { condition: service_healthy }
      order-2: { condition: service_healthy }

  client:
    <<: *container
    command: shop --url http://frontend-1:3213 --dialect pygmy --clients 1 --iterations 10 --verbose
    healthcheck: { disable: true }
    depends_on:
      frontend-1: { condition: service_healthy }

volumes:
  catalog-1:
  catalog-2:
  order-1:
  order-2:
  frontend-1:
