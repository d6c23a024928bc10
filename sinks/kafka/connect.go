package kafka

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/webhook"
)

const dialTimeout = 10 * time.Second

var errPrivate = errors.New("the broker's address is private; to allow private addresses, set routing.private_webhooks: true in the node's configuration")

// connect sets up the client for another cluster.
func (s *Sink) connect() error {
	d := &s.def
	dial, err := dialer(d, s.o.Network, s.o.Private)
	if err != nil {
		return err
	}
	sasl, err := credentials(d, s.o.Private)
	if err != nil {
		return err
	}
	tokens := webhook.New(webhook.Options{Private: s.o.Private, Timeout: dialTimeout, Network: s.o.Network})
	sasl.TokenClient = tokens.Client()
	if s.log, err = eventlog.OpenLazily(eventlog.Options{Seeds: d.Brokers(), SASL: sasl, DialContext: dial}); err != nil {
		return s.explain(err)
	}
	s.release = func() {
		s.log.Close()
		tokens.Close()
	}
	return nil
}

// dialer returns the function that opens every connection. The rule for private addresses thus also
// covers the brokers that the cluster advertises, and names whose addresses change.
func dialer(d *definition.Sink, network sockets.Network, private bool) (sockets.DialFunc, error) {
	direct := &net.Dialer{Timeout: dialTimeout}
	if !private {
		direct.Control = func(network, address string, c syscall.RawConn) error {
			if webhook.OnlyPublic(network, address, c) != nil {
				return errPrivate
			}
			return nil
		}
	}
	if (d.KafkaCert == "") != (d.KafkaKey == "") {
		return nil, errors.New("a client certificate needs both --kafka-cert and --kafka-key")
	}
	if !d.KafkaTLS {
		return sockets.Dialer(network, direct), nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if d.KafkaCA != "" {
		var err error
		if config.RootCAs, err = textfile.Pool([]byte(d.KafkaCA)); err != nil {
			return nil, fmt.Errorf("--kafka-ca: %w; pass the PEM file as @FILE", textfile.Hidden(err))
		}
	}
	if d.KafkaCert != "" {
		pair, err := tls.X509KeyPair([]byte(d.KafkaCert), []byte(d.KafkaKey))
		if err != nil {
			return nil, fmt.Errorf("cannot use --kafka-cert with --kafka-key (%w); pass a PEM certificate and its unencrypted PEM key, each as @FILE", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return sockets.TLSDialer(network, direct, config), nil
}

// credentials returns the sink's SASL settings, which never name a file.
func credentials(d *definition.Sink, private bool) (signin.SASL, error) {
	sasl := signin.SASL{
		Mechanism: d.KafkaSASL, User: d.KafkaUser, Password: d.KafkaPassword,
		Token: d.KafkaToken, TokenURL: d.KafkaTokenURL, Scope: d.KafkaScope, Extensions: map[string]string{},
	}
	for _, e := range d.KafkaExtensions {
		name, value, _ := strings.Cut(e, "=")
		sasl.Extensions[name] = value
	}
	const kept = "a stored secret is kept only while the brokers, TLS, the CA, the mechanism, the user and the token URL stay the same"
	switch {
	case sasl.User != "" && sasl.Password == "":
		return sasl, fmt.Errorf("the mechanism %s needs --kafka-password; %s", sasl.Mechanism, kept)
	case sasl.Mechanism == signin.OAuthBearer && sasl.TokenURL == "" && sasl.Token == "":
		return sasl, fmt.Errorf("the mechanism %s needs --kafka-token-url or --kafka-token; %s", sasl.Mechanism, kept)
	case strings.ContainsAny(sasl.Token, "\x01\r\n"):
		return sasl, errors.New("--kafka-token must be a single line")
	case sasl.TokenURL == "":
		return sasl, nil
	case strings.Contains(sasl.TokenURL, "@"):
		return sasl, errors.New("--kafka-token-url must not contain credentials; use --kafka-user and --kafka-password")
	}
	if err := webhook.CheckURL(sasl.TokenURL, private); err != nil {
		return sasl, fmt.Errorf("--kafka-token-url: %w", err)
	}
	return sasl, nil
}
