# Adds one gRPC address for all brokers to compose.yaml: localhost:7201 for the host, and grpc:7201 for containers.
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.grpc.yaml up --wait
services:
  grpc:
    image: nginx:1.28-alpine
    entrypoint: [nginx, -e, stderr, -c, /etc/weir/nginx.conf]
    user: '1000:1000'
    restart: unless-stopped
    # The image's default signal waits for all connections to close, which subscribers never do.
    stop_signal: SIGTERM
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    depends_on: [broker-1, broker-2, broker-3]
    volumes: ['./nginx.conf:/etc/weir/nginx.conf:ro']
    ports: ['127.0.0.1:7201:7201']
