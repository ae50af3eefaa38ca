// Program registry-go implements the registry commands of ../README.md with franz-go's sr. Usage: registry-go URL.
package main

import (
	"context"
	"errors"
	"os"

	"github.com/twmb/franz-go/pkg/sr"
	"weir/contract"
)

type command struct {
	Op, Subject, Topic, Schema, Message, JSON string
	Type                                      sr.SchemaType
	References                                []sr.SchemaReference
	Bytes                                     []byte
}

func (c command) schema() sr.Schema {
	return sr.Schema{Type: c.Type, Schema: c.Schema, References: c.References}
}

var (
	ctx      = context.Background()
	header   sr.ConfluentHeader
	registry *sr.Client
)

func main() {
	options := []sr.ClientOpt{sr.URLs(os.Args[1])}
	if contract.User != "" {
		options = append(options, sr.DialTLSConfig(contract.TLS()), sr.BasicAuth(contract.User, contract.Password))
	}
	registry = must(sr.NewClient(options...))
	contract.Serve(run, func(err error) int {
		var known *sr.ResponseError
		if errors.As(err, &known) {
			return known.ErrorCode
		}
		return -1
	})
}

// must ends the command with the error, if there is one.
func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func run(c command) (result any, err error) {
	defer func() {
		if failure := recover(); failure != nil {
			err = failure.(error)
		}
	}()
	switch c.Op {
	case "register":
		return must(registry.CreateSchema(ctx, c.Subject, c.schema())).ID, nil
	case "serialize":
		return serialize(c), nil
	default:
		return string(deserialize(c.Bytes)), nil
	}
}

func serialize(c command) []byte {
	id := must(registry.CreateSchema(ctx, c.Topic+"-value", c.schema())).ID
	var indexes []int
	payload := []byte(c.JSON)
	switch c.Type {
	case sr.TypeAvro:
		payload = encodeAvro(c.schema(), payload)
	case sr.TypeProtobuf:
		indexes, payload = encodeProtobuf(c.schema(), c.Message, payload)
	}
	return append(must(header.AppendEncode(nil, id, indexes)), payload...)
}

func deserialize(record []byte) []byte {
	id, payload, err := header.DecodeID(record)
	check(err)
	switch schema := must(registry.SchemaByID(ctx, id)); schema.Type {
	case sr.TypeAvro:
		return decodeAvro(schema, payload)
	case sr.TypeProtobuf:
		indexes, payload, err := header.DecodeIndex(payload, 0)
		check(err)
		return decodeProtobuf(schema, indexes, payload)
	default:
		return payload
	}
}

// referencesOf fetches the texts that a schema references, by name.
func referencesOf(schema sr.Schema) map[string]string {
	texts := map[string]string{}
	for _, reference := range schema.References {
		texts[reference.Name] = must(registry.SchemaByVersion(ctx, reference.Subject, reference.Version)).Schema.Schema
	}
	return texts
}
