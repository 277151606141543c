// The application of applications.ts, with franz-go.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	ctx      = context.Background()
	name     = os.Args[2]
	producer = connect()
)

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...))...)
	if err != nil {
		panic(err)
	}
	return client
}

func subscribe(topic string) *kgo.Client {
	return connect(kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic))
}

func send(topic, text string) error {
	return producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: []byte(text), Value: []byte(text)}).FirstErr()
}

func write(number int) error {
	start := time.Now()
	if err := send(name, strconv.Itoa(number)); err != nil {
		return err
	}
	fmt.Println("acked", number, time.Since(start).Milliseconds())
	return nil
}

func create(number int) error {
	topic := fmt.Sprintf("%s-%d", name, number)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: 3}}
	response, err := request.RequestWith(ctx, producer)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); err != nil {
		return err
	}
	if err := send(topic, "first"); err != nil {
		return err
	}
	consumer := subscribe(topic)
	defer consumer.Close()
	if err := consumer.PollFetches(ctx).Err(); err != nil {
		return err
	}
	fmt.Println("created", number)
	return nil
}

func repeat(job string, interval time.Duration, step func(int) error) {
	for number := 0; ; number++ {
		time.Sleep(interval)
		if err := step(number); err != nil {
			fmt.Printf("error %s: %v\n", job, err)
		}
	}
}

func main() {
	go repeat("write", 100*time.Millisecond, write)
	go repeat("create", 3*time.Second, create)
	consumer := subscribe(name)
	for {
		fetches := consumer.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println("error read:", err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("read", string(record.Value)) })
	}
}
