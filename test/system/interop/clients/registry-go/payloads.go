// Converts between JSON and payloads, which sr leaves to other libraries.

package main

import (
	"encoding/json"
	"math/big"
	"slices"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// avroFields has the fields of order.avsc and payment.avsc.
type avroFields struct {
	ID    int64             `avro:"id"`
	Note  *string           `avro:"note"`
	Tags  map[string]string `avro:"tags"`
	Place map[string]any    `avro:"place"`
	Total *big.Rat          `avro:"total"`
	At    time.Time         `avro:"at"`
}

func parseAvro(schema sr.Schema) avro.Schema {
	types := &avro.SchemaCache{}
	for _, text := range referencesOf(schema) {
		must(avro.ParseWithCache(text, "", types))
	}
	return must(avro.ParseWithCache(schema.Schema, "", types))
}

func encodeAvro(schema sr.Schema, text []byte) []byte {
	var value avroFields
	check(json.Unmarshal(text, &value))
	return must(avro.Marshal(parseAvro(schema), value))
}

func decodeAvro(schema sr.Schema, payload []byte) []byte {
	var value map[string]any
	check(avro.Unmarshal(parseAvro(schema), payload, &value))
	if total, ok := value["total"].(*big.Rat); ok {
		value["total"] = total.FloatString(2)
	}
	return must(json.Marshal(value))
}

func parseProtobuf(schema sr.Schema) linker.File {
	files := referencesOf(schema)
	files["root.proto"] = schema.Schema
	sources := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(sources)}
	return must(compiler.Compile(ctx, "root.proto"))[0]
}

// declaredMessages returns what message indexes count in a schema's text, where maps have no entry types.
func declaredMessages(parent protoreflect.Descriptor) (declared []protoreflect.Descriptor) {
	all := parent.(interface {
		Messages() protoreflect.MessageDescriptors
	}).Messages()
	for i := range all.Len() {
		if !all.Get(i).IsMapEntry() {
			declared = append(declared, all.Get(i))
		}
	}
	return declared
}

func encodeProtobuf(schema sr.Schema, name string, text []byte) (indexes []int, payload []byte) {
	descriptor := parseProtobuf(schema).FindDescriptorByName(protoreflect.FullName(name))
	message := dynamicpb.NewMessage(descriptor.(protoreflect.MessageDescriptor))
	check(protojson.Unmarshal(text, message))
	for ; descriptor.Parent() != nil; descriptor = descriptor.Parent() {
		indexes = slices.Insert(indexes, 0, slices.Index(declaredMessages(descriptor.Parent()), descriptor))
	}
	return indexes, must(proto.Marshal(message))
}

func decodeProtobuf(schema sr.Schema, indexes []int, payload []byte) []byte {
	var descriptor protoreflect.Descriptor = parseProtobuf(schema)
	for _, index := range indexes {
		descriptor = declaredMessages(descriptor)[index]
	}
	message := dynamicpb.NewMessage(descriptor.(protoreflect.MessageDescriptor))
	check(proto.Unmarshal(payload, message))
	return must(protojson.Marshal(message))
}
