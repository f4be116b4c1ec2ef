// IBM/sarama as a suite.Client.
package main

import (
	"context"
	"errors"
	"time"

	. "clients/suite"

	"github.com/IBM/sarama"
)

type client struct {
	brokers []string
	admin   sarama.ClusterAdmin
}

func main() {
	Main("github.com/IBM/sarama", func(brokers []string) Client {
		return client{brokers, Must(sarama.NewClusterAdmin(brokers, newConfig()))}
	})
}

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Metadata.AllowAutoTopicCreation = false
	config.Consumer.Return.Errors = true
	config.Consumer.MaxWaitTime = 100 * time.Millisecond
	return config
}

func (client) ErrorCode(err error) int {
	var all sarama.ProducerErrors
	if errors.As(err, &all) {
		err = all[0]
	}
	var code sarama.KError
	errors.As(err, &code)
	return int(code)
}

func (c client) BrokerCount() int {
	brokers, _, err := c.admin.DescribeCluster()
	return len(Must(brokers, err))
}

func (c client) PartitionCounts() map[string]int {
	counts := map[string]int{}
	for name, detail := range Must(c.admin.ListTopics()) {
		counts[name] = int(detail.NumPartitions)
	}
	return counts
}

func (c client) CreateTopic(topic string, partitions, replicas int) {
	Check(c.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: int16(replicas)}, false))
}

func (c client) DeleteTopic(topic string) { Check(c.admin.DeleteTopic(topic)) }

func (c client) GrowTopic(topic string, partitions int) {
	Check(c.admin.CreatePartitions(topic, int32(partitions), nil, false))
}

func (c client) SetConfig(topic, name, value string) {
	Check(c.admin.AlterConfig(sarama.TopicResource, topic, map[string]*string{name: &value}, false))
}

func (c client) Config(topic, name string) string {
	return Must(c.admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{name}}))[0].Value
}

type producer struct{ sarama.SyncProducer }

func (client) ProducerModes() []string {
	return []string{"none", "gzip", "snappy", "lz4", "zstd", "idempotent"}
}

func (c client) NewProducer(mode string) Producer {
	config := newConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Producer.MaxMessageBytes = 8_000_000
	config.Producer.Retry.Max = 100
	if mode == "idempotent" {
		config.Producer.Idempotent = true
	} else {
		Check(config.Producer.Compression.UnmarshalText([]byte(mode)))
	}
	return producer{Must(sarama.NewSyncProducer(c.brokers, config))}
}

func (p producer) Send(topic string, records []Record) {
	var messages []*sarama.ProducerMessage
	for _, r := range records {
		messages = append(messages, &sarama.ProducerMessage{
			Topic: topic, Partition: int32(r.Partition), Key: sarama.ByteEncoder(r.Key), Value: sarama.ByteEncoder(r.Value),
			Headers: []sarama.RecordHeader{{Key: []byte("n"), Value: []byte(r.Header)}}, Timestamp: time.UnixMilli(r.TimestampMs)})
	}
	Check(p.SendMessages(messages))
}

func toRecord(m *sarama.ConsumerMessage) Record {
	r := Record{Partition: int(m.Partition), Offset: m.Offset, Key: m.Key, Value: m.Value, TimestampMs: m.Timestamp.UnixMilli()}
	for _, header := range m.Headers {
		r.Header += string(header.Value)
	}
	return r
}

func (c client) Read(topic string, partition int, first, last int64, maxBytes int) (records []Record) {
	config := newConfig()
	config.Consumer.Fetch.Default = int32(maxBytes)
	consumer := Must(sarama.NewConsumer(c.brokers, config))
	defer consumer.Close()
	reader := Must(consumer.ConsumePartition(topic, int32(partition), first))
	defer reader.Close()
	for {
		select {
		case m := <-reader.Messages():
			if records = append(records, toRecord(m)); m.Offset >= last {
				return records
			}
		case err := <-reader.Errors():
			panic(err)
		case <-time.After(time.Minute):
			panic("timed out reading " + topic)
		}
	}
}

func (c client) OffsetAt(topic string, timestampMs int64) int64 {
	connection := Must(sarama.NewClient(c.brokers, newConfig()))
	defer connection.Close()
	return Must(connection.GetOffset(topic, 0, timestampMs))
}

type handler func(Record)

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handle handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		handle(toRecord(m))
		session.MarkMessage(m, "")
	}
	return nil
}

func (c client) Consume(ctx context.Context, group, topic string, handle func(Record)) {
	config := newConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Interval = 100 * time.Millisecond
	config.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	member := Must(sarama.NewConsumerGroup(c.brokers, group, config))
	for ctx.Err() == nil { // Consume returns at each rebalance
		Check(member.Consume(ctx, []string{topic}, handler(handle)))
	}
	Check(member.Close())
}

func (c client) DescribeGroup(group string) (state string, assigned []int) {
	description := Must(c.admin.DescribeConsumerGroups([]string{group}))[0]
	for _, member := range description.Members {
		if assignment := Must(member.GetMemberAssignment()); assignment != nil {
			for _, partitions := range assignment.Topics {
				assigned = append(assigned, len(partitions))
			}
		}
	}
	return description.State, assigned
}

func (c client) Committed(group, topic string, partition int) int64 {
	return Must(c.admin.ListConsumerGroupOffsets(group, nil)).GetBlock(topic, int32(partition)).Offset
}

func (c client) DeleteGroup(group string) { Check(c.admin.DeleteConsumerGroup(group)) }
