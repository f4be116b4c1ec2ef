// Runs the steps of transactions.py from standard input with IBM/sarama: transactor BROKERS
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	. "clients/suite"

	"github.com/IBM/sarama"
)

var brokers = strings.Split(os.Args[1], ",")
var producers = map[string]sarama.SyncProducer{}

func newProducer(id string, timeoutMs int) (sarama.SyncProducer, error) {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Net.MaxOpenRequests = 1
	config.Metadata.Retry.Max = 40
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Transaction.ID = id
	config.Producer.Transaction.Timeout = time.Duration(timeoutMs) * time.Millisecond
	for { // sarama leaves this retry to its caller
		if producer, err := sarama.NewSyncProducer(brokers, config); err != sarama.ErrConcurrentTransactions {
			return producer, err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func read(topic, isolation string) string {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	if isolation == "read_committed" {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	partition := Must(Must(sarama.NewConsumer(brokers, config)).ConsumePartition(topic, 0, 0))
	defer partition.AsyncClose()
	var values []string
	for record := range partition.Messages() {
		if string(record.Value) == "end" {
			break
		}
		values = append(values, string(record.Value))
	}
	return strings.Join(values, " ")
}

func run(words []string) (said string, err error) {
	switch producer := producers[words[1]]; words[0] {
	case "init":
		producers[words[1]], err = newProducer(words[2], Must(strconv.Atoi(words[3])))
	case "begin":
		err = producer.BeginTxn()
	case "send":
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: words[2], Value: sarama.StringEncoder(words[3])})
	case "offset":
		offset := sarama.PartitionOffsetMetadata{Offset: Must(strconv.ParseInt(words[4], 10, 64))}
		err = producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{words[3]: {&offset}}, words[2])
	case "commit":
		err = producer.CommitTxn()
	case "abort":
		err = producer.AbortTxn()
	case "read":
		said = read(words[1], words[2])
	default:
		panic("unknown step: " + words[0])
	}
	return
}

func main() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if said, err := run(strings.Fields(input.Text())); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok", said)
		}
	}
}
