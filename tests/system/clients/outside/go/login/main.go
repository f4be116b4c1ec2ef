// login LOGINS, with sarama: see secure_clients.py.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

type login struct {
	Name, Server, Protocol, Mechanism, User, Secret, CA, Identity, Topic string
	Records                                                              int
}

func (l login) Token() (*sarama.AccessToken, error) { return &sarama.AccessToken{Token: l.Secret}, nil }

type scramClient struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (c *scramClient) Begin(user, password, authorizationID string) error {
	client, err := c.hash.NewClient(user, password, authorizationID)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

func write(l login) error {
	config := sarama.NewConfig()
	config.Version = sarama.V3_6_0_0
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max, config.Metadata.Retry.Max = 0, 0
	authority, err := os.ReadFile(l.CA)
	if err != nil {
		return err
	}
	secure := &tls.Config{RootCAs: x509.NewCertPool()}
	secure.RootCAs.AppendCertsFromPEM(authority)
	if identity, err := tls.LoadX509KeyPair(l.Identity, l.Identity); err == nil {
		secure.Certificates = []tls.Certificate{identity}
	}
	config.Net.TLS.Enable, config.Net.TLS.Config = strings.HasSuffix(l.Protocol, "SSL"), secure
	sasl := &config.Net.SASL
	sasl.Enable, sasl.Mechanism = l.Mechanism != "", sarama.SASLMechanism(l.Mechanism)
	sasl.User, sasl.Password, sasl.TokenProvider = l.User, l.Secret, l
	hashes := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}
	sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{hash: hashes[l.Mechanism]} }
	producer, err := sarama.NewSyncProducer([]string{l.Server}, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	for i := 0; i < l.Records && err == nil; i++ {
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: l.Topic, Value: sarama.StringEncoder(l.Name)})
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func main() {
	var logins []login
	if err := json.Unmarshal([]byte(os.Args[1]), &logins); err != nil {
		panic(err)
	}
	for _, l := range logins {
		if err := write(l); err != nil {
			fmt.Printf("%s %q\n", l.Name, err)
		} else {
			fmt.Println(l.Name, "ok")
		}
	}
}
