package example;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

final class Connection {
  /** Proxies and libraries report a broken connection with any of these codes. */
  static final List<String> TEMPORARY_CODES = List.of("UNAVAILABLE", "INTERNAL", "UNKNOWN", "CANCELLED");
  private static final Map<String, ?> SERVICE_CONFIG = Map.of("methodConfig", List.of(Map.of(
      "name", List.of(Map.of("service", "weir.v1.Records", "method", "Publish")),
      "timeout", "60s",
      "waitForReady", true,
      "retryPolicy", Map.of("maxAttempts", 5.0, "initialBackoff", "0.5s", "maxBackoff", "5s", "backoffMultiplier", 2.0,
          "retryableStatusCodes", TEMPORARY_CODES))));

  /** Opens a channel with a retry policy. TLS_CA_FILE enables TLS, with which AUTH_USER and AUTH_PASSWORD are sent. */
  static ManagedChannel open(String address) throws IOException {
    var credentials = InsecureChannelCredentials.create();
    var headers = new Metadata();
    var caFile = System.getenv("TLS_CA_FILE");
    if (caFile != null) {
      credentials = TlsChannelCredentials.newBuilder().trustManager(new File(caFile)).build();
      var user = System.getenv("AUTH_USER");
      if (user != null) {
        var login = (user + ":" + System.getenv("AUTH_PASSWORD")).getBytes(StandardCharsets.UTF_8);
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
            "Basic " + Base64.getEncoder().encodeToString(login));
      }
    }
    return Grpc.newChannelBuilder(address, credentials)
        .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
        .defaultServiceConfig(SERVICE_CONFIG)
        // gRPC does not retry a request that exceeds these buffers.
        .perRpcBufferLimit(17 << 20)
        .retryBufferSize(64 << 20)
        // Detects a broker that disappears without closing the connection.
        .keepAliveTime(20, TimeUnit.SECONDS)
        .build();
  }
}
