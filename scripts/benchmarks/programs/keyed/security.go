// TLS, SCRAM and ACLs, for a cluster that loads/security.ts has set up.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"flag"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var caFile = flag.String("ca", "", "a CA certificate: connects with TLS and SCRAM")

func securityOptions(user string) []kgo.Opt {
	if *caFile == "" {
		return nil
	}
	pem, err := os.ReadFile(*caFile)
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return []kgo.Opt{
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(scram.Auth{User: user, Pass: "benchmark"}.AsSha512Mechanism()),
	}
}

// Lets the user "app" use the topics and groups of all turns.
func createACLs(admin *kgo.Client) {
	if *caFile == "" {
		return
	}
	request := kmsg.NewPtrCreateACLsRequest()
	for _, kind := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup} {
		request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kind, ResourceName: "keyed-", ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
			Principal: "User:app", Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
		})
	}
	response, err := request.RequestWith(ctx, admin)
	check(err)
	for _, result := range response.Results {
		check(kerr.ErrorForCode(result.ErrorCode))
	}
}
