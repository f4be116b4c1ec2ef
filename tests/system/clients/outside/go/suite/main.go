package suite

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Main runs one of these with the library in the given module:
//
//	check BROKERS                                       the checks of checks.go
//	read BROKERS MAX_BYTES TOPIC:FIRST:LAST ...         as reader.py
//	write NAME BROKERS TOPIC                            as steady_writer.py
func Main(module string, connect func(brokers []string) Client) {
	switch args := os.Args[2:]; os.Args[1] {
	case "check":
		printVersion(module)
		brokers := strings.Split(args[0], ",")
		os.Exit(runChecks(connect(brokers), len(brokers)))
	case "read":
		read(connect(strings.Split(args[0], ",")), number(args[1]), args[2:])
	case "write":
		write(connect(strings.Split(args[1], ",")), args[0], args[2])
	default:
		panic("unknown command: " + os.Args[1])
	}
}

func number(text string) int { return Must(strconv.Atoi(text)) }

func printVersion(module string) {
	info, _ := debug.ReadBuildInfo()
	for _, dependency := range info.Deps {
		if dependency.Path == module {
			fmt.Println(module, dependency.Version)
		}
	}
}

func read(client Client, maxBytes int, ranges []string) {
	for _, text := range ranges {
		parts := strings.Split(text, ":")
		for _, r := range client.Read(parts[0], 0, int64(number(parts[1])), int64(number(parts[2])), maxBytes) {
			fmt.Printf("%s %d %s %x\n", parts[0], r.Offset, r.Key, sha256.Sum256(r.Value))
		}
	}
}

func write(client Client, name, topic string) {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	producer := client.NewProducer("none")
	for n := 0; running.Err() == nil; n++ {
		producer.Send(topic, []Record{{Value: fmt.Appendf(nil, "%s %d", name, n), TimestampMs: time.Now().UnixMilli()}})
		fmt.Println(n)
		time.Sleep(5 * time.Millisecond)
	}
	Check(producer.Close())
}
