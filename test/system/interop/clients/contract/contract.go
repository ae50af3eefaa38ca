// Package contract has the shared Go code for the commands of ../README.md. It reads one command and writes one
// response per line.
package contract

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"
)

// User and Password are the SASL credentials. They are empty if the cluster does not require them.
var User, Password = os.Getenv("KAFKA_USER"), os.Getenv("KAFKA_PASSWORD")

// TLS returns the client's TLS configuration, or nil if the cluster does not use TLS.
func TLS() *tls.Config {
	if os.Getenv("KAFKA_CA") == "" {
		return nil
	}
	authorities, err := os.ReadFile(os.Getenv("KAFKA_CA"))
	if err != nil {
		panic(err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(authorities)
	if own := os.Getenv("KAFKA_CERT"); own != "" {
		certificate, err := tls.LoadX509KeyPair(own, own)
		if err != nil {
			panic(err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config
}

const (
	Start = -2
	End   = -1
)

// Gather is how long `copy` waits for the rest of a batch that a client delivers record by record.
const Gather = 50 * time.Millisecond

type Header struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

type Record struct {
	Key     []byte   `json:"key"`
	Value   []byte   `json:"value"`
	Headers []Header `json:"headers"`
	Time    int64    `json:"time"`
	Offset  int64    `json:"offset"`
}

// GroupRecord is a record that a group member consumed.
type GroupRecord struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Record
}

type Command struct {
	Op         string
	Topic      string
	Partition  int32
	Partitions int32
	Replicas   int16
	Configs    map[string]string
	Acks       int16
	Codec      string
	Idempotent bool
	Records    []Record
	From       int64
	Reset      string
	Count      int
	WaitMs     int64
	At         int64

	Group       string
	Topics      []string
	AutoCommit  bool
	Cooperative bool
	Instance    string
	Protocol    string
	SessionMs   int64
	Offset      int64
	Metadata    string

	TransactionalId string
	Committed       bool
	To              string
}

func (c Command) Wait() time.Duration    { return time.Duration(c.WaitMs) * time.Millisecond }
func (c Command) Session() time.Duration { return time.Duration(c.SessionMs) * time.Millisecond }

type Metadata struct {
	Brokers int            `json:"brokers"`
	Topics  map[string]int `json:"topics"`
}

// Offset is a response with an offset, which is null if the client did not receive one.
type Offset struct {
	Offset *int64 `json:"offset"`
}

func OffsetOf(offset int64) Offset {
	if offset < 0 {
		return Offset{}
	}
	return Offset{&offset}
}

type Records struct {
	Records []Record `json:"records"`
}

// Polled is the response to `poll`: new records, the assigned partitions, and the number of partitions revoked since
// the member joined.
type Polled struct {
	Records  []GroupRecord `json:"records"`
	Assigned []string      `json:"assigned"`
	Revoked  int           `json:"revoked"`
}

// Assigned formats partitions for the response to `poll`.
func Assigned(partitions map[string][]int32) []string {
	names := []string{}
	for topic, numbers := range partitions {
		for _, number := range numbers {
			names = append(names, fmt.Sprintf("%s-%d", topic, number))
		}
	}
	slices.Sort(names)
	return names
}

// Committed is the response to `committed`. The offset is null if the group has not committed one.
type Committed struct {
	Offset   *int64 `json:"offset"`
	Metadata string `json:"metadata"`
}

type Configs struct {
	Configs map[string]string `json:"configs"`
}

type Done struct{}

// Serve processes commands until standard input is closed. codeOf maps an error to its Kafka error code, or to -1.
func Serve[C any](run func(C) (any, error), codeOf func(error) int) {
	in := bufio.NewReaderSize(os.Stdin, 1<<20)
	out := json.NewEncoder(os.Stdout)
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return
		}
		var command C
		if err := json.Unmarshal(line, &command); err != nil {
			panic(err)
		}
		result, err := run(command)
		if err != nil {
			out.Encode(map[string]any{"error": codeOf(err), "message": err.Error()})
		} else {
			out.Encode(map[string]any{"ok": result})
		}
	}
}
