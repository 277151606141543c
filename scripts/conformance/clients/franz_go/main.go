// Writes a record for each attempt: see logins_clients.ts.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type attempt struct {
	Bootstrap, Protocol, Authority, Identity, Mechanism, User, Password, Token string
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (a attempt) options() []kgo.Opt {
	options := []kgo.Opt{kgo.SeedBrokers(a.Bootstrap), kgo.DisableIdempotentWrite(), kgo.UnknownTopicRetries(0)}
	if strings.HasSuffix(a.Protocol, "SSL") {
		config := &tls.Config{RootCAs: x509.NewCertPool()}
		config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(a.Authority)))
		if a.Identity != "" {
			config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(a.Identity, a.Identity))}
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	if a.Mechanism == "" {
		return options
	}
	return append(options, kgo.SASL(map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: a.User, Pass: a.Password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: a.User, Pass: a.Password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: a.User, Pass: a.Password}.AsSha512Mechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: a.Token}.AsMechanism(),
	}[a.Mechanism]))
}

func (a attempt) write(topic string) error {
	client := must(kgo.NewClient(a.options()...))
	defer client.Close()
	limited, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	if err := client.Ping(limited); err != nil {
		return err
	}
	return client.ProduceSync(limited, &kgo.Record{Topic: topic, Value: []byte("x")}).FirstErr()
}

func main() {
	var attempts []attempt
	if err := json.Unmarshal([]byte(os.Args[2]), &attempts); err != nil {
		panic(err)
	}
	for _, each := range attempts {
		if err := each.write(os.Args[1]); err != nil {
			fmt.Println(strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			fmt.Println("written")
		}
	}
}
