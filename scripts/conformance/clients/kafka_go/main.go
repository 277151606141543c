// Prints the records of partition 0 with kafka-go's reader, until none has arrived for a while.
//
// usage: go run . BROKERS TOPIC
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

// A reader that starts again at the end of the log would never stop.
const recordsMax = 1000

func main() {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: strings.Split(os.Args[1], ","),
		Topic:   os.Args[2],
		MaxWait: time.Second,
	})
	for range recordsMax {
		ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
		message, err := reader.ReadMessage(ctx)
		cancel()
		if errors.Is(err, context.DeadlineExceeded) {
			return
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%d %s\n", message.Offset, message.Value)
	}
}
