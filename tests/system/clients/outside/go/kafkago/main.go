// segmentio/kafka-go as a suite.Client.
package main

import (
	"context"
	"errors"
	"time"

	. "clients/suite"

	"github.com/segmentio/kafka-go"
)

var background = context.Background()

type client struct {
	brokers []string
	admin   *kafka.Client
}

func main() {
	Main("github.com/segmentio/kafka-go", func(brokers []string) Client {
		transport := &kafka.Transport{MetadataTTL: time.Second}
		return client{brokers, &kafka.Client{Addr: kafka.TCP(brokers...), Timeout: time.Minute, Transport: transport}}
	})
}

func (client) ErrorCode(err error) int {
	var all kafka.WriteErrors
	if errors.As(err, &all) {
		err = all[0]
	}
	var code kafka.Error
	errors.As(err, &code)
	return int(code)
}

func (c client) metadata() *kafka.MetadataResponse {
	return Must(c.admin.Metadata(background, &kafka.MetadataRequest{}))
}

func (c client) BrokerCount() int { return len(c.metadata().Brokers) }

func (c client) PartitionCounts() map[string]int {
	counts := map[string]int{}
	for _, topic := range c.metadata().Topics {
		counts[topic.Name] = len(topic.Partitions)
	}
	return counts
}

func (c client) CreateTopic(topic string, partitions, replicas int) {
	topics := []kafka.TopicConfig{{Topic: topic, NumPartitions: partitions, ReplicationFactor: replicas}}
	Check(Must(c.admin.CreateTopics(background, &kafka.CreateTopicsRequest{Topics: topics})).Errors[topic])
}

func (c client) DeleteTopic(topic string) {
	Check(Must(c.admin.DeleteTopics(background, &kafka.DeleteTopicsRequest{Topics: []string{topic}})).Errors[topic])
}

func (c client) GrowTopic(topic string, partitions int) {
	topics := []kafka.TopicPartitionsConfig{{Name: topic, Count: int32(partitions)}}
	Check(Must(c.admin.CreatePartitions(background, &kafka.CreatePartitionsRequest{Topics: topics})).Errors[topic])
}

func (c client) SetConfig(topic, name, value string) {
	resources := []kafka.IncrementalAlterConfigsRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic,
		Configs: []kafka.IncrementalAlterConfigsRequestConfig{{Name: name, Value: value, ConfigOperation: kafka.ConfigOperationSet}}}}
	Check(Must(c.admin.IncrementalAlterConfigs(background, &kafka.IncrementalAlterConfigsRequest{Resources: resources})).Resources[0].Error)
}

func (c client) Config(topic, name string) string {
	resources := []kafka.DescribeConfigRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name}}}
	found := Must(c.admin.DescribeConfigs(background, &kafka.DescribeConfigsRequest{Resources: resources})).Resources[0]
	return Must(found.ConfigEntries, found.Error)[0].ConfigValue
}

type producer struct{ *kafka.Writer }

func (client) ProducerModes() []string { return []string{"none", "gzip", "snappy", "lz4", "zstd"} }

func (c client) NewProducer(mode string) Producer {
	writer := &kafka.Writer{
		Addr: c.admin.Addr, Transport: c.admin.Transport, RequiredAcks: kafka.RequireAll, MaxAttempts: 100,
		BatchBytes: 8_000_000, BatchTimeout: 5 * time.Millisecond,
		Balancer: kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return m.Partition })}
	Check(writer.Compression.UnmarshalText([]byte(mode)))
	return producer{writer}
}

func (p producer) Send(topic string, records []Record) {
	var messages []kafka.Message
	for _, r := range records {
		messages = append(messages, kafka.Message{Topic: topic, Partition: r.Partition, Key: r.Key, Value: r.Value,
			Headers: []kafka.Header{{Key: "n", Value: []byte(r.Header)}}, Time: time.UnixMilli(r.TimestampMs)})
	}
	Check(p.WriteMessages(background, messages...))
}

func toRecord(m kafka.Message) Record {
	r := Record{Partition: m.Partition, Offset: m.Offset, Key: m.Key, Value: m.Value, TimestampMs: m.Time.UnixMilli()}
	for _, header := range m.Headers {
		r.Header += string(header.Value)
	}
	return r
}

func (c client) Read(topic string, partition int, first, last int64, maxBytes int) (records []Record) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: c.brokers, Topic: topic, Partition: partition, MaxBytes: maxBytes})
	defer func() { go reader.Close() }() // Close waits for the fetch in flight
	ctx, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	Check(reader.SetOffset(first))
	for len(records) == 0 || records[len(records)-1].Offset < last {
		records = append(records, toRecord(Must(reader.ReadMessage(ctx))))
	}
	return records
}

func (c client) OffsetAt(topic string, timestampMs int64) int64 {
	leader := Must(kafka.DialLeader(background, "tcp", c.brokers[0], topic, 0))
	defer leader.Close()
	switch timestampMs {
	case kafka.FirstOffset:
		return Must(leader.ReadFirstOffset())
	case kafka.LastOffset:
		return Must(leader.ReadLastOffset())
	}
	return Must(leader.ReadOffset(time.UnixMilli(timestampMs)))
}

func (c client) Consume(ctx context.Context, group, topic string, handle func(Record)) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: c.brokers, GroupID: group, Topic: topic, MaxWait: time.Second,
		HeartbeatInterval: 300 * time.Millisecond, JoinGroupBackoff: 300 * time.Millisecond})
	defer reader.Close()
	for {
		m, err := reader.FetchMessage(ctx)
		if ctx.Err() != nil {
			return
		}
		handle(toRecord(Must(m, err)))
		Check(reader.CommitMessages(background, m))
	}
}

func (c client) DescribeGroup(group string) (state string, assigned []int) {
	description := Must(c.admin.DescribeGroups(background, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})).Groups[0]
	for _, member := range Must(description.Members, description.Error) {
		for _, topic := range member.MemberAssignments.Topics {
			assigned = append(assigned, len(topic.Partitions))
		}
	}
	return description.GroupState, assigned
}

func (c client) Committed(group, topic string, partition int) int64 {
	found := Must(c.admin.OffsetFetch(background, &kafka.OffsetFetchRequest{GroupID: group, Topics: map[string][]int{topic: {partition}}}))
	return Must(found.Topics, found.Error)[topic][0].CommittedOffset
}

func (c client) DeleteGroup(group string) {
	Check(Must(c.admin.DeleteGroups(background, &kafka.DeleteGroupsRequest{GroupIDs: []string{group}})).Errors[group])
}
