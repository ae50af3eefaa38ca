package main

import (
	"context"
	"encoding/base64"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// Proxies and libraries report a broken connection with any of the retryable codes.
const serviceConfig = `{"methodConfig": [{
  "name": [{"service": "weir.v1.Records", "method": "Publish"}],
  "timeout": "60s",
  "waitForReady": true,
  "retryPolicy": {"maxAttempts": 5, "initialBackoff": "0.5s", "maxBackoff": "5s", "backoffMultiplier": 2,
                  "retryableStatusCodes": ["UNAVAILABLE", "INTERNAL", "UNKNOWN", "CANCELLED"]}
}]}`

// connect opens a channel with a retry policy. TLS_CA_FILE enables TLS, with which AUTH_USER and AUTH_PASSWORD are
// sent.
func connect(address string) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		grpc.WithDefaultServiceConfig(serviceConfig),
		// gRPC does not retry a request that exceeds this buffer.
		grpc.WithDefaultCallOptions(grpc.MaxRetryRPCBufferSize(17 << 20)),
		// Detects a broker that disappears without closing the connection.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 20 * time.Second}),
	}
	transport := insecure.NewCredentials()
	if caFile := os.Getenv("TLS_CA_FILE"); caFile != "" {
		var err error
		if transport, err = credentials.NewClientTLSFromFile(caFile, ""); err != nil {
			return nil, err
		}
		if user := os.Getenv("AUTH_USER"); user != "" {
			options = append(options, grpc.WithPerRPCCredentials(basicAuth(user+":"+os.Getenv("AUTH_PASSWORD"))))
		}
	}
	return grpc.NewClient(address, append(options, grpc.WithTransportCredentials(transport))...)
}

type basicAuth string

func (auth basicAuth) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(auth))}, nil
}

func (basicAuth) RequireTransportSecurity() bool { return true }
