# Three hosts of one market with three etcd members, on one machine. docs/operate/containers.md says how to make the secrets, the
# certificate and the archive's volume, and then:
#
#     docker compose --file deploy/compose.yaml up --detach

x-etcd: &etcd
  image: &etcd-image quay.io/coreos/etcd:v3.5.21
  restart: unless-stopped
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 5s
    start_period: 30s
  environment: &etcd-environment
    ETCD_DATA_DIR: /etcd-data
    ETCD_SNAPSHOT_COUNT: "1000"
    ETCD_MAX_REQUEST_BYTES: "4194304"
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380

x-bazaar: &bazaar
  image: bazaar
  build:
    context: ..
    dockerfile: deploy/Containerfile
  restart: unless-stopped
  depends_on:
    etcd-majority: { condition: service_completed_successfully }
  stop_grace_period: 20s
  read_only: true
  tmpfs: [/tmp]
  command: [up]
  # Variables, not flags, so that `bazaar config` in the container shows them.
  environment: &bazaar-environment
    BAZAAR_HOST: 0.0.0.0
    BAZAAR_JOIN: etcd://etcd-1,etcd-2,etcd-3
    BAZAAR_CREATE_ON: a
    BAZAAR_ORDERS: "1"
    BAZAAR_MIN_ACCESS: shop
    BAZAAR_TLS_CERT: /tls/cert.pem
    BAZAAR_TLS_KEY: /tls/key.pem
    BAZAAR_ARCHIVE: /archive
    # Empty hosts come back from etcd and the archive, even all at once.
    BAZAAR_AUTO_RESTORE: "true"
    BAZAAR_PRINT: json
    BAZAAR_SECRET_FILE: /run/secrets/secret
    BAZAAR_TOKEN_FILE: /run/secrets/token
  secrets: [secret, token]

services:
  etcd-1:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-1:2380
    volumes: [etcd-1:/etcd-data]
  etcd-2:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-2:2380
    volumes: [etcd-2:/etcd-data]
  etcd-3:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-3:2380
    volumes: [etcd-3:/etcd-data]
  # Exits once a read succeeds, which takes any two members. So a host can start while the third is being replaced.
  etcd-majority:
    image: *etcd-image
    command:
      - etcdctl
      - --endpoints=http://etcd-1:2379,http://etcd-2:2379,http://etcd-3:2379
      - --dial-timeout=60s
      - --command-timeout=60s
      - get
      - ready

  bazaar-1:
    <<: *bazaar
    environment:
      <<: *bazaar-environment
      BAZAAR_HOST_NAME: a
    ports: ["8001:8000"]
    volumes: [bazaar-1:/data, archive:/archive, ./secrets/tls:/tls:ro]
  bazaar-2:
    <<: *bazaar
    environment:
      <<: *bazaar-environment
      BAZAAR_HOST_NAME: b
    ports: ["8002:8000"]
    volumes: [bazaar-2:/data, archive:/archive, ./secrets/tls:/tls:ro]
  bazaar-3:
    <<: *bazaar
    environment:
      <<: *bazaar-environment
      BAZAAR_HOST_NAME: c
    ports: ["8003:8000"]
    volumes: [bazaar-3:/data, archive:/archive, ./secrets/tls:/tls:ro]

secrets:
  secret:
    file: secrets/secret
  token:
    file: secrets/token

volumes:
  etcd-1:
  etcd-2:
  etcd-3:
  bazaar-1:
  bazaar-2:
  bazaar-3:
  # External, so that `down --volumes` leaves it.
  archive:
    name: bazaar-archive
    external: true
