"""Opens a channel with a retry policy. TLS_CA_FILE enables TLS, with which AUTH_USER and AUTH_PASSWORD are sent."""
import base64, json, os, pathlib
import grpc

# Proxies and libraries report a broken connection with any of these codes.
TEMPORARY_CODES = ["UNAVAILABLE", "INTERNAL", "UNKNOWN", "CANCELLED"]
SERVICE_CONFIG = {"methodConfig": [{
    "name": [{"service": "weir.v1.Records", "method": "Publish"}],
    "waitForReady": True,
    "retryPolicy": {"maxAttempts": 5, "initialBackoff": "0.5s", "maxBackoff": "5s", "backoffMultiplier": 2,
                    "retryableStatusCodes": TEMPORARY_CODES},
}]}
OPTIONS = [
    ("grpc.service_config", json.dumps(SERVICE_CONFIG)),
    # gRPC does not retry a request that exceeds this buffer.
    ("grpc.per_rpc_retry_buffer_size", 17 << 20),
    # Detects a broker that disappears without closing the connection.
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.http2.max_pings_without_data", 0),
]
# With retries enabled, the library can hang forever on a stream that a broker refuses while it shuts down.
STREAM_OPTIONS = OPTIONS + [("grpc.enable_retries", 0)]

def connect(address, options=OPTIONS):
    ca_file, user = os.getenv("TLS_CA_FILE"), os.getenv("AUTH_USER")
    if not ca_file:
        return grpc.insecure_channel(address, options)
    credentials = grpc.ssl_channel_credentials(pathlib.Path(ca_file).read_bytes())
    if user:
        basic = "Basic " + base64.b64encode(f"{user}:{os.environ['AUTH_PASSWORD']}".encode()).decode()
        password = grpc.metadata_call_credentials(lambda _, send: send([("authorization", basic)], None))
        credentials = grpc.composite_channel_credentials(credentials, password)
    return grpc.secure_channel(address, credentials, options)
