package hub

import (
	"crypto/tls"
	"net"
	"slices"
	"strconv"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/persistence/logserver"
)

// kafkaStrangers limits the connections to log.listen_tls that have not signed in, so that they
// cannot take the connections that the node itself needs from its log.
const kafkaStrangers = 256

// kafkaTLSEndpoints returns the embedded log's sockets with TLS, or nil if there are none.
func kafkaTLSEndpoints(cfg *config.Config, env *Env) []logserver.Endpoint {
	l := env.Listeners.Named(listen.KafkaTLS)
	if l == nil {
		return nil
	}
	// The clone still asks the hub's identity for the certificate, so it sees renewals.
	secure := env.TLS.Clone()
	secure.ClientAuth = tls.NoClientCert
	strangers := connlimit.New(kafkaStrangers, nil).Report(env.Pools, "kafka-tls-handshakes", "connections to log.listen_tls that have not signed in")
	var all []logserver.Endpoint
	for _, socket := range l.Sockets {
		e := logserver.Endpoint{Listener: strangers.Listener(socket), Advertise: kafkaTLSAddress(cfg, env.Listeners), TLS: secure}
		if cfg.Log.AdvertiseTLS == "" {
			e.Names = cfg.Hostnames
		}
		all = append(all, e)
	}
	return all
}

// kafkaTLSAddress returns the address of the Kafka port with TLS, or "" if there is no such port.
// The host is one of the certificate's names, and one that leads to the port if that can be known.
func kafkaTLSAddress(cfg *config.Config, ports *listen.Listeners) string {
	l := ports.Named(listen.KafkaTLS)
	if l == nil || cfg.Log.AdvertiseTLS != "" {
		return cfg.Log.AdvertiseTLS
	}
	bound, _, _ := net.SplitHostPort(cfg.Log.ListenTLS) // validated with the configuration
	i := slices.Index(cfg.Hostnames, bound)
	if i < 0 {
		i = slices.IndexFunc(cfg.Hostnames, func(name string) bool { return config.IsLoopbackName(name) == l.Loopback })
	}
	return net.JoinHostPort(cfg.Hostnames[max(i, 0)], strconv.Itoa(l.Port))
}
