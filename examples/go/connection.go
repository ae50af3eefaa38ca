package main

import (
	"context"
	"encoding/base64"
	"io"
	"log"
	"os"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const serviceConfig = `{"methodConfig": [{
  "name": [{"service": "weir.v1.Records", "method": "Publish"}],
  "timeout": "60s",
  "waitForReady": true,
  "retryPolicy": {"maxAttempts": 5, "initialBackoff": "0.5s", "maxBackoff": "5s", "backoffMultiplier": 2,
                  "retryableStatusCodes": ["UNAVAILABLE"]}
}]}`

// connect opens a channel with a retry policy. TLS_CA_FILE enables TLS, with which AUTH_USER and AUTH_PASSWORD are sent.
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

// keepOpen reopens a stream until it fails with a permanent error.
func keepOpen(runStream func() error) error {
	for {
		err := runStream()
		// Proxies and libraries also report a broken connection as INTERNAL or UNKNOWN.
		temporary := []codes.Code{codes.Unavailable, codes.Internal, codes.Unknown}
		cause, isStatus := status.FromError(err)
		isBroken := err == io.EOF || isStatus && slices.Contains(temporary, cause.Code())
		if !isBroken {
			return err
		}
		log.Println("reconnecting:", err)
		time.Sleep(time.Second)
	}
}
