// Prints the values of COUNT records and commits them with their leader epochs, with franz-go:
// franz BROKERS GROUP TOPIC COUNT
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	left, err := strconv.Atoi(os.Args[4])
	check(err)
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumerGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[3]), kgo.DisableAutoCommit(), kgo.FetchMaxWait(20*time.Millisecond))
	check(err)
	defer client.Close()
	deadline, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	defer cancel()
	for left > 0 {
		fetches := client.PollRecords(deadline, left)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			fmt.Println(string(record.Value))
		}
		left -= fetches.NumRecords()
	}
	check(client.CommitUncommittedOffsets(deadline))
}
