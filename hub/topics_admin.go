package hub

import (
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/ties"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/hub/topicread"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/sockowner"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/sinks/rows"
)

// topicManager returns what the admin API manages topics with.
func (n *nodeServers) topicManager() *topicadmin.Manager {
	return &topicadmin.Manager{
		// The sample of a topic's records need not wait for commits that are in flight.
		Config: n.cfg, Log: n.log, Node: n.node, Topics: n.topicsAsTheyAre(), Graph: n.resources.Graph,
		Readers: n.features.topicReaders, Histories: n.features.histories(), Users: n.accounts().Users, NoteRepairs: n.pipelines.NoteRetention,
		Declared:  func(topic string) []rows.Column { return topicread.DeclaredColumns(n.node, n.cfg.Hub, topic) },
		Ties:      n.ties(),
		KafkaPort: func() (topicapi.Port, error) { return kafkaPort(n.cfg, n.Env) },
	}
}

func (n *nodeServers) ties() ties.Store { return ties.Store{Node: n.node, Log: n.log, Hub: n.cfg.Hub} }

// kafkaPort returns the best port for Kafka clients: the port with TLS if there is one, and
// otherwise a port that other machines can reach if there is one.
func kafkaPort(cfg *config.Config, env *Env) (topicapi.Port, error) {
	if len(cfg.Log.Kafka) > 0 {
		return remoteKafkaPort(&cfg.Log)
	}
	if l := env.Listeners.Named(listen.KafkaTLS); l != nil {
		certs, err := env.Identity.CACertificates()
		return topicapi.Port{
			Bootstrap: []string{kafkaTLSAddress(cfg, env.Listeners)}, TLS: true, CA: string(pki.EncodeCertificates(certs...)),
			Mechanism: access.ScramSHA512, Embedded: true, LocalOnly: l.Loopback && cfg.Log.AdvertiseTLS == "",
		}, err
	}
	if len(env.Listeners.Log) == 0 {
		return topicapi.Port{}, fmt.Errorf("this node has no Kafka port; set log.listen or log.listen_tls and restart the node%.0w", device.ErrArgument)
	}
	port := topicapi.Port{Embedded: true}
	if cfg.Log.AuthFile != "" || !sockowner.Supported {
		port.Mechanism = access.ScramSHA512
	}
	for i, socket := range env.Listeners.Log {
		address := socket.Addr().String()
		if len(cfg.Log.Advertise) > 0 {
			address = cfg.Log.Advertise[i]
		}
		if i == 0 || port.LocalOnly && !isLoopbackAddress(address) {
			port.Bootstrap, port.LocalOnly = []string{address}, isLoopbackAddress(address)
		}
	}
	return port, nil
}

// remoteKafkaPort describes the log of another process as the node reaches it.
func remoteKafkaPort(log *config.LogConfig) (topicapi.Port, error) {
	port := topicapi.Port{
		Bootstrap: log.Kafka, TLS: log.TLS.Enabled, Mechanism: log.SASL.Mechanism, Separate: true,
		LocalOnly: !slices.ContainsFunc(log.Kafka, func(address string) bool { return !isLoopbackAddress(address) }),
	}
	if log.SASL.User == logserver.NodeUser && sockowner.Supported {
		port.Mechanism = "" // A log that shares its secret has no users file.
	}
	if !log.TLS.Enabled || log.TLS.CA == "" {
		return port, nil
	}
	text, err := textfile.Read(log.TLS.CA)
	if err == nil {
		var certs []*x509.Certificate
		certs, err = textfile.Certificates(text) // The file may also contain a private key.
		port.CA = string(pki.EncodeCertificates(certs...))
	}
	if err != nil {
		return port, fmt.Errorf("cannot read the file named by the setting log.tls.ca: %w", err)
	}
	return port, nil
}

func isLoopbackAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return config.IsLoopbackName(host)
}

// settledTopics returns an adapter that waits for what devices have sent before it reads a topic to its end.
func (n *nodeServers) settledTopics() topicread.Reader {
	t := n.topicsAsTheyAre()
	t.Commits, t.Cores = 2*time.Duration(n.cfg.Commit.Interval), n.node.Statuses
	return t
}

// topicsAsTheyAre returns an adapter that waits for nothing.
func (n *nodeServers) topicsAsTheyAre() topicread.Reader {
	return topicread.Reader{Log: n.log, Hub: n.cfg.Hub, Histories: n.features.histories(), TieOf: n.ties().Of, HasAlarms: n.node.SharedSettings().IsAlarmTopic}
}

// exporter returns what the admin API exports topics with.
func (n *nodeServers) exporter() topicread.Exporter {
	return topicread.Exporter{
		Topics:  n.settledTopics(),
		Columns: func(topic string) []rows.Column { return topicread.DeclaredColumns(n.node, n.cfg.Hub, topic) },
	}
}
