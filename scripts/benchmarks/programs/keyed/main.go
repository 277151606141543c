// One turn of the keyed benchmark, with franz-go: creates a topic, runs four idempotent
// producers (acks=all, linger 1 ms, values of 1 kB) and a group of four consumers at each rate, and deletes the topic.
// Prints one line of JSON per rate. Linux only.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	clientCount = 4
	valueBytes  = 1024
	// The time that a turn may take besides its measurements.
	timeout = 90 * time.Second
)

var (
	bootstrap      = flag.String("bootstrap", "", "the brokers' addresses")
	pids           = flag.String("pids", "", "the processes whose CPU time counts")
	rates          = flag.String("rates", "0", "records/s of all producers together; 0 saturates")
	seconds        = flag.Float64("seconds", 2, "how long each rate is measured")
	settleSeconds  = flag.Float64("settle", 0.4, "how long each rate runs before it is measured")
	deviceStat     = flag.String("device", "", "a block device's stat file: counts what the device writes")
	partitionCount = flag.Int("partitions", 100, "partitions of the topic")
	hasKeys        = flag.Bool("keys", true, "whether records have random keys")
	topicConfig    = flag.String("config", "", "a topic config, as NAME=VALUE")
	backlogCount   = flag.Int("backlog", 0, "records written first, which another consumer then reads again and again")
	countsSyscalls = flag.Bool("syscalls", false, "counts the brokers' system calls with perf, which costs CPU time")
	replicaCount   = flag.Int("replicas", 3, "the topic's replication factor")
	waits          = flag.Bool("waits", false, "runs one producer, which waits for the acknowledgement of each record")

	ctx   = context.Background()
	topic = fmt.Sprint("keyed-", time.Now().UnixNano())
	// What the turn is doing, for errors.
	step = "starting"
)

func check(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", step, err)
		os.Exit(1)
	}
}

func numbers(list string) (all []int) {
	for text := range strings.SplitSeq(list, ",") {
		number, err := strconv.Atoi(text)
		check(err)
		all = append(all, number)
	}
	return all
}

func waitUntil(isDone func() bool) {
	for !isDone() {
		time.Sleep(5 * time.Millisecond)
	}
}

func main() {
	flag.Parse()
	duration := time.Duration(*seconds * float64(time.Second))
	settleTime := time.Duration(*settleSeconds * float64(time.Second))
	time.AfterFunc(timeout+(settleTime+duration)*time.Duration(len(numbers(*rates))), func() { check(context.DeadlineExceeded) })

	step = "creating the topic"
	admin := newAdmin()
	createACLs(admin)
	createTopic(admin)
	step = "forming the group"
	load := startLoad()
	step = "writing to every partition"
	load.prime(admin)
	if *backlogCount > 0 {
		step = "writing the backlog"
		load.produce(0, func(count int) bool { return count < *backlogCount/clientCount })
		go load.readBacklog()
	}
	for _, rate := range numbers(*rates) {
		step = fmt.Sprint("producing at the rate ", rate)
		check(json.NewEncoder(os.Stdout).Encode(measure(load, rate, settleTime, duration)))
	}
	step = "deleting the topic"
	load.close()
	deleteTopic(admin)
}
