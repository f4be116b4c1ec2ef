package suite

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"reflect"
	"runtime/debug"
	"strconv"
	"sync"
	"time"
)

// Kafka's error codes.
const (
	unknownTopicOrPartition  = 3
	messageTooLarge          = 10
	invalidTopic             = 17
	topicAlreadyExists       = 36
	invalidPartitions        = 37
	invalidReplicationFactor = 38
	nonEmptyGroup            = 68
	groupIDNotFound          = 69
)

const fetchBytes = 1 << 20

var startMs = time.Now().UnixMilli() - 60_000

type checks struct {
	Client
	replicas int
}

// runChecks prints a line for each check and returns the exit code.
func runChecks(client Client, brokers int) (exitCode int) {
	c := checks{client, 1}
	if text := os.Getenv("REPLICAS"); text != "" {
		c.replicas = number(text)
	}
	run := func(name string, check func()) {
		defer func() {
			if failure := recover(); failure != nil {
				debug.PrintStack()
				fmt.Printf("FAILED %s: %.400s\n", name, fmt.Sprint(failure))
				exitCode = 1
			}
		}()
		check()
		fmt.Println("ok", name)
	}
	run("cluster", func() { same(c.BrokerCount(), brokers, "brokers") })
	for _, mode := range c.ProducerModes() {
		run("round trip, "+mode, func() { c.roundTrip(mode) })
	}
	run("offsets", c.offsets)
	run("errors", c.errors)
	run("configs", c.configs)
	run("more partitions", c.morePartitions)
	run("groups", c.groups)
	run("delete", c.deleted)
	return exitCode
}

func same[T any](got, want T, what string) {
	if !reflect.DeepEqual(got, want) {
		panic(fmt.Sprintf("%s: got %v, want %v", what, got, want))
	}
}

func failureOf(action func()) (failure any) {
	defer func() { failure = recover() }()
	action()
	return nil
}

// eventually repeats a check until it passes: brokers and the libraries' caches learn of a change at different times.
func eventually(check func()) {
	for end := time.Now().Add(60 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if failureOf(check) == nil {
			return
		}
	}
	check()
}

func (c checks) refused(code int, action func()) {
	err, _ := failureOf(action).(error)
	same(c.ErrorCode(err), code, fmt.Sprintf("code of the error %v", err))
}

func (c checks) awaitPartitions(topic string, count int) {
	eventually(func() { same(c.PartitionCounts()[topic], count, "partitions of "+topic) })
}

func (c checks) create(topic string, partitions int) string {
	c.CreateTopic(topic, partitions, c.replicas)
	c.awaitPartitions(topic, partitions)
	return topic
}

func (c checks) send(mode, topic string, records []Record) {
	producer := c.NewProducer(mode)
	defer producer.Close()
	producer.Send(topic, records)
}

// sample returns records with the offsets that they get in an empty topic. Some keys and values are null.
func sample(count, partitions int) []Record {
	records := make([]Record, count)
	for i := range records {
		r := Record{Partition: i % partitions, Offset: int64(i / partitions), Header: strconv.Itoa(i), TimestampMs: startMs + int64(i)*10}
		if i%5 != 0 {
			r.Key = fmt.Appendf(nil, "key %d", i)
		}
		if i%7 != 0 {
			r.Value = bytes.Repeat(fmt.Appendf(nil, "value %d ", i), 1+i%40)
		}
		records[i] = r
	}
	return records
}

func (c checks) writeAndRead(mode, topic string, partitions, each int) {
	records := sample(partitions*each, partitions)
	c.send(mode, topic, records)
	for p := 0; p < partitions; p++ {
		got := c.Read(topic, p, 0, int64(each-1), fetchBytes)
		same(len(got), each, "records in a partition")
		for i, r := range got {
			same(r, records[i*partitions+p], "record")
		}
	}
}

func (c checks) roundTrip(mode string) { c.writeAndRead(mode, c.create("go-"+mode, 3), 3, 500) }

func (c checks) offsets() {
	topic, records := c.create("go-offsets", 1), sample(100, 1)
	c.send("none", topic, records)
	for at, want := range map[int64]int64{-2: 0, -1: 100, startMs: 0, startMs + 1: 1, startMs + 555: 56, startMs + 990: 99} {
		same(c.OffsetAt(topic, at), want, fmt.Sprint("offset at ", at))
	}
	same(c.Read(topic, 0, 42, 43, fetchBytes), records[42:44], "records after a seek into a batch")
}

func (c checks) errors() {
	topic := c.create("go-errors", 1)
	c.refused(topicAlreadyExists, func() { c.CreateTopic(topic, 1, 1) })
	c.refused(invalidTopic, func() { c.CreateTopic("no/slash", 1, 1) })
	c.refused(invalidReplicationFactor, func() { c.CreateTopic("go-replicas", 1, 9) })
	c.refused(unknownTopicOrPartition, func() { c.DeleteTopic("go-missing") })
	c.refused(messageTooLarge, func() { c.send("none", topic, []Record{{Value: make([]byte, 3_000_000), TimestampMs: startMs}}) })
}

func (c checks) configs() {
	topic := c.create("go-configs", 1)
	eventually(func() { same(c.Config(topic, "retention.ms"), "604800000", "default retention") })
	c.SetConfig(topic, "retention.ms", "5000000")
	same(failureOf(func() { c.SetConfig(topic, "retention.ms", "many") }) != nil, true, "an invalid value is refused")
	eventually(func() { same(c.Config(topic, "retention.ms"), "5000000", "altered retention") })
}

func (c checks) morePartitions() {
	topic := c.create("go-more", 1)
	c.GrowTopic(topic, 4)
	c.awaitPartitions(topic, 4)
	c.refused(invalidPartitions, func() { c.GrowTopic(topic, 2) })
	c.writeAndRead("none", topic, 4, 10)
}

// join starts a group member and returns the function that makes it leave.
func (c checks) join(group, topic string, handle func(Record)) func() {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan any)
	go func() { ended <- failureOf(func() { c.Consume(ctx, group, topic, handle) }) }()
	return func() {
		cancel()
		same(<-ended, nil, "error of a group member")
	}
}

// Two members share a topic. When one leaves, the other continues from its commits.
func (c checks) groups() {
	const group = "go-group"
	topic := c.create("go-groups", 4)
	var lock sync.Mutex
	seen := map[int][]int64{}
	handle := func(r Record) {
		lock.Lock()
		defer lock.Unlock()
		seen[r.Partition] = append(seen[r.Partition], r.Offset)
	}
	round := func(assignment []int, end int64) {
		eventually(func() {
			state, got := c.DescribeGroup(group)
			same([]any{state, got}, []any{"Stable", assignment}, "group")
		})
		c.send("none", topic, sample(80, 4))
		for p := 0; p < 4; p++ {
			eventually(func() { same(c.Committed(group, topic, p), end, "committed offset") })
		}
	}
	firstLeaves, secondLeaves := c.join(group, topic, handle), c.join(group, topic, handle)
	round([]int{2, 2}, 20)
	c.refused(nonEmptyGroup, func() { c.DeleteGroup(group) })
	secondLeaves()
	round([]int{4}, 40)
	firstLeaves()
	want := map[int][]int64{}
	for _, r := range sample(160, 4) {
		want[r.Partition] = append(want[r.Partition], r.Offset)
	}
	same(seen, want, "each record once")
	c.DeleteGroup(group)
	c.refused(groupIDNotFound, func() { c.DeleteGroup(group) })
}

func (c checks) deleted() {
	topic := c.create("go-short-lived", 1)
	c.send("none", topic, sample(10, 1))
	c.DeleteTopic(topic)
	c.awaitPartitions(topic, 0)
	c.create(topic, 1)
	eventually(func() { same(c.OffsetAt(topic, -1), 0, "end offset of the recreated topic") })
}
