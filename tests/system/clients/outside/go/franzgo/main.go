// franz-go's registry client and Serde. See ../../../schemas.py for the arguments and commands.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type order struct {
	ID       int `avro:"id" json:"id"`
	Customer struct {
		Name string `avro:"name" json:"name"`
	} `avro:"customer" json:"customer"`
}

var formats = []struct {
	name, extension, reference string
	kind                       sr.SchemaType
}{
	{"avro", "avsc", "shop.Customer", sr.TypeAvro},
	{"json", "json", "customer.json", sr.TypeJSON},
	{"protobuf", "proto", "customer.proto", sr.TypeProtobuf},
}

var (
	ctx      = context.Background()
	brokers  = kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
	registry = must(sr.NewClient(sr.URLs(strings.Split(os.Args[2], ",")...)))
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func sample() (value order) {
	value.ID, value.Customer.Name = 7, "Zoë"
	return value
}

func newMessage() proto.Message {
	var files descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(must(os.ReadFile(os.Args[4])), &files))
	found := must(must(protodesc.NewFiles(&files)).FindDescriptorByName("shop.Order"))
	return dynamicpb.NewMessage(found.(protoreflect.MessageDescriptor))
}

// serdeFor fetches the schema and its references, as a consumer does for an id that it has not seen.
func serdeFor(id int) *sr.Serde {
	schema := must(registry.SchemaByID(ctx, id))
	reference := must(registry.SchemaByVersion(ctx, schema.References[0].Subject, schema.References[0].Version))
	var serde sr.Serde
	switch schema.Type {
	case sr.TypeAvro:
		var known avro.SchemaCache
		must(avro.ParseWithCache(reference.Schema.Schema, "", &known))
		parsed := must(avro.ParseWithCache(schema.Schema, "", &known))
		serde.Register(id, order{}, sr.EncodeFn(func(value any) ([]byte, error) { return avro.Marshal(parsed, value) }),
			sr.DecodeFn(func(data []byte, value any) error { return avro.Unmarshal(parsed, data, value) }))
	case sr.TypeJSON:
		serde.Register(id, order{}, sr.EncodeFn(json.Marshal), sr.DecodeFn(json.Unmarshal))
	case sr.TypeProtobuf:
		message := newMessage()
		serde.Register(id, order{}, sr.Index(1), sr.EncodeFn(func(value any) ([]byte, error) {
			check(protojson.Unmarshal(must(json.Marshal(value)), message))
			return proto.Marshal(message)
		}), sr.DecodeFn(func(data []byte, value any) error {
			check(proto.Unmarshal(data, message))
			return json.Unmarshal(must(protojson.Marshal(message)), value)
		}))
	}
	return &serde
}

func write(suffix string) {
	client := must(kgo.NewClient(brokers))
	defer client.Close()
	for _, format := range formats {
		text := func(name string) string {
			return string(must(os.ReadFile(filepath.Join(os.Args[3], name+"."+format.extension))))
		}
		topic := format.name + "-" + suffix
		customer := must(registry.CreateSchema(ctx, "customer."+format.extension, sr.Schema{Schema: text("customer"), Type: format.kind}))
		references := []sr.SchemaReference{{Name: format.reference, Subject: customer.Subject, Version: customer.Version}}
		created := must(registry.CreateSchema(ctx, topic+"-value", sr.Schema{Schema: text("order"), Type: format.kind, References: references}))
		check(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: serdeFor(created.ID).MustEncode(sample())}).FirstErr())
	}
}

func read(suffix string, count int) {
	client := must(kgo.NewClient(brokers, kgo.ConsumeTopics("avro-"+suffix, "json-"+suffix, "protobuf-"+suffix)))
	defer client.Close()
	for left := len(formats) * count; left > 0; {
		for _, record := range client.PollFetches(ctx).Records() {
			id, _, err := new(sr.ConfluentHeader).DecodeID(record.Value)
			check(err)
			var value order
			check(serdeFor(id).Decode(record.Value, &value))
			if value != sample() {
				log.Panicf("%s: read %v", record.Topic, value)
			}
			left--
		}
	}
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); fmt.Println("ok") {
		if words := strings.Fields(lines.Text()); words[0] == "write" {
			write(words[1])
		} else {
			read(words[1], must(strconv.Atoi(words[2])))
		}
	}
}
