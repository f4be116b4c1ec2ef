// Package suite runs the same checks through each Go client library.
package suite

import "context"

// Record is a Kafka record with one header, named "n".
type Record struct {
	Partition   int
	Offset      int64
	Key, Value  []byte
	Header      string
	TimestampMs int64
}

// Producer writes with acks=all to the partition that each record names.
type Producer interface {
	Send(topic string, records []Record)
	Close() error
}

// Client adapts a library. Every method panics with the library's error.
type Client interface {
	// ErrorCode returns the Kafka error code in err, or 0.
	ErrorCode(err error) int
	BrokerCount() int
	PartitionCounts() map[string]int
	CreateTopic(topic string, partitions, replicas int)
	DeleteTopic(topic string)
	GrowTopic(topic string, partitions int)
	SetConfig(topic, name, value string)
	Config(topic, name string) string
	// ProducerModes lists the arguments of NewProducer: the codecs, and "idempotent" if the library supports it.
	ProducerModes() []string
	NewProducer(mode string) Producer
	// Read returns the records from offset first to offset last, fetching at most maxBytes at a time.
	Read(topic string, partition int, first, last int64, maxBytes int) []Record
	// OffsetAt takes a timestamp, -1 for the end or -2 for the start of partition 0.
	OffsetAt(topic string, timestampMs int64) int64
	// Consume reads as a group member and commits each record after handling it, until ctx ends.
	Consume(ctx context.Context, group, topic string, handle func(Record))
	// DescribeGroup returns the state and the number of partitions assigned to each member.
	DescribeGroup(group string) (string, []int)
	Committed(group, topic string, partition int) int64
	DeleteGroup(group string)
}

// Check panics if there is an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the value, or panics if there is an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}
