// The topic, the producers and the consumers.
package main

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func newClient(options ...kgo.Opt) *kgo.Client {
	return newClientOf("app", options...)
}

// Retries are fast, because a new topic has no leaders at first.
func newClientOf(user string, options ...kgo.Opt) *kgo.Client {
	options = append(options, securityOptions(user)...)
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(*bootstrap, ",")...),
		kgo.DefaultProduceTopic(topic),
		kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
	)...)
	check(err)
	return client
}

func newAdmin() *kgo.Client {
	return newClientOf("admin", kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

func createTopic(admin *kgo.Client) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: int32(*partitionCount), ReplicationFactor: int16(*replicaCount)}}
	if name, value, isSet := strings.Cut(*topicConfig, "="); isSet {
		request.Topics[0].Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}}
	}
	response, err := request.RequestWith(ctx, admin)
	check(err)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func deleteTopic(admin *kgo.Client) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TimeoutMillis = int32(timeout.Milliseconds())
	request.TopicNames = []string{topic}
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(ctx, admin)
	check(err)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

type load struct {
	producers, consumers []*kgo.Client
	isClosed             atomic.Bool
	// Records and batches so far.
	sent, received, batches, backlogRead atomic.Int64

	mutex sync.Mutex
	// From when a record was due until a consumer had it.
	latencies []time.Duration
}

func (l *load) OnProduceBatchWritten(kgo.BrokerMetadata, string, int32, kgo.ProduceBatchMetrics) {
	l.batches.Add(1)
}

// Returns when the group is stable.
func startLoad() *load {
	l := &load{}
	var assigned [clientCount]atomic.Int64
	for i := range clientCount {
		revoked := func(context.Context, *kgo.Client, map[string][]int32) { assigned[i].Store(0) }
		consumer := newClient(
			kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.Balancers(kgo.RangeBalancer()),
			kgo.HeartbeatInterval(300*time.Millisecond),
			kgo.OnPartitionsRevoked(revoked), kgo.OnPartitionsLost(revoked),
			kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
				assigned[i].Add(int64(len(added[topic])))
			}),
		)
		go l.consume(consumer)
		l.consumers = append(l.consumers, consumer)
		l.producers = append(l.producers, newClient(
			kgo.ProducerLinger(time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()),
			kgo.MaxBufferedRecords(2000), kgo.WithHooks(l),
		))
	}
	waitUntil(func() bool {
		sum := 0
		for i := range assigned {
			count := int(assigned[i].Load())
			if count == 0 {
				return false
			}
			sum += count
		}
		return sum == *partitionCount
	})
	return l
}

func (l *load) consume(consumer *kgo.Client) {
	for {
		fetches := consumer.PollFetches(ctx)
		if fetches.IsClientClosed() {
			return
		}
		now := time.Now().UnixNano()
		l.mutex.Lock()
		fetches.EachRecord(func(record *kgo.Record) {
			l.latencies = append(l.latencies, time.Duration(now-int64(binary.BigEndian.Uint64(record.Value))))
		})
		l.mutex.Unlock()
		l.received.Add(int64(fetches.NumRecords()))
	}
}

func (l *load) takeLatencies() []time.Duration {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	taken := l.latencies
	l.latencies = nil
	return taken
}

func (l *load) send(producer *kgo.Client, due time.Time, partition int) {
	record := &kgo.Record{Value: make([]byte, valueBytes), Partition: int32(partition)}
	binary.BigEndian.PutUint64(record.Value, uint64(due.UnixNano()))
	if *hasKeys {
		record.Key = binary.BigEndian.AppendUint64(nil, rand.Uint64())
	}
	l.sent.Add(1)
	producer.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err) })
}

// Returns when every partition has delivered a record, and every producer has its id.
func (l *load) prime(admin *kgo.Client) {
	for partition := range *partitionCount {
		l.send(admin, time.Now(), partition)
	}
	l.produce(0, func(count int) bool { return count < 10 })
}

// Each producer sends while `goesOn` for its count of records. Returns when the group has received them all.
func (l *load) produce(rate int, goesOn func(count int) bool) {
	var producing sync.WaitGroup
	start := time.Now()
	producers := l.producers
	if *waits {
		producers = producers[:1]
	}
	for _, producer := range producers {
		producing.Go(func() {
			for count := 0; goesOn(count); count++ {
				due := time.Now()
				if rate > 0 {
					due = start.Add(time.Duration(count*clientCount) * time.Second / time.Duration(rate))
					time.Sleep(time.Until(due))
				}
				l.send(producer, due, 0)
				if *waits {
					// A flush also ends the linger.
					check(producer.Flush(ctx))
				}
			}
			check(producer.Flush(ctx))
		})
	}
	producing.Wait()
	waitUntil(func() bool { return l.received.Load() >= l.sent.Load() })
}

func (l *load) readBacklog() {
	for !l.isClosed.Load() {
		consumer := newClient(kgo.ConsumeTopics(topic))
		for count := 0; count < *backlogCount && !l.isClosed.Load(); {
			polled := consumer.PollFetches(ctx).NumRecords()
			count += polled
			l.backlogRead.Add(int64(polled))
		}
		consumer.Close()
	}
}

func (l *load) close() {
	l.isClosed.Store(true)
	var closing sync.WaitGroup
	for _, client := range append(l.consumers, l.producers...) {
		closing.Go(client.Close)
	}
	closing.Wait()
}
