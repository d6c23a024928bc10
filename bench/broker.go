package bench

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/pki"
)

// Broker is a node or Mosquitto as MQTT clients see it, for the workloads in the packages below
// this one.
type Broker struct {
	process   *process
	listeners mqttListeners
	secure    bool
}

// Broker returns the node's MQTT listener with TLS if secure is true, and otherwise the plain one.
func (n *Node) Broker(secure bool) *Broker {
	return &Broker{n.process, n.mqttListeners, secure}
}

// StartMosquitto starts Mosquitto on a free port of host, without persistence or authentication. With
// secure, Mosquitto uses TLS and the same kind of certificate as a node. Each of lines is a further line of
// its configuration. The caller must call stop.
func StartMosquitto(ctx context.Context, parent, host string, secure bool, lines ...string) (b *Broker, stop func(), err error) {
	dir, err := os.MkdirTemp(parent, "gemello-bench-")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir) // Mosquitto reads its files only when it starts
	b = &Broker{secure: secure}
	settings := strings.Join(lines, "\n") + "\n"
	if secure {
		id, err := pki.Open(pki.Options{Dir: dir, Names: []string{host}})
		if err != nil {
			return nil, nil, fmt.Errorf("cannot create a certificate for Mosquitto: %w", err)
		}
		roots, err := id.Pool()
		if err != nil {
			return nil, nil, err
		}
		b.listeners.tls = &tls.Config{RootCAs: roots, ServerName: host, MinVersion: tls.VersionTLS12}
		settings += fmt.Sprintf("certfile %s\nkeyfile %s\n", filepath.Join(dir, "server.pem"), filepath.Join(dir, "server.key"))
	}
	var addr string
	if b.process, addr, err = startMosquitto(ctx, dir, host, settings); err != nil {
		return nil, nil, err
	}
	b.listeners.mqtt, b.listeners.mqtts = addr, addr
	// The port accepts connections before the certificate is loaded, but a CONNACK comes afterwards.
	conn, err := b.listeners.dialIdle(ctx, &mqttClient{id: "probe"}, nil, secure)
	if err != nil {
		b.process.stop()
		return nil, nil, fmt.Errorf("cannot connect to Mosquitto: %w", err)
	}
	conn.Close()
	return b, b.process.stop, nil
}

// KeepAlive is how long a connection from Broker.Connect may go without sending.
const KeepAlive = keepAlive * time.Second

// Connect opens an MQTT 3.1.1 connection for each login. The caller closes the connections.
func (b *Broker) Connect(ctx context.Context, logins []Login) ([]net.Conn, error) {
	clients := make([]mqttClient, len(logins))
	for i, l := range logins {
		clients[i] = mqttClient{id: l.DeviceID, user: l.User, password: l.Password}
	}
	conns, err := b.listeners.connectIdle(ctx, clients, nil, b.secure)
	if err != nil {
		for _, c := range conns {
			if c != nil {
				c.Close()
			}
		}
		return nil, err
	}
	return conns, nil
}

// Publish returns a PUBLISH packet with QoS 1.
func Publish(topic string, id uint16, payload []byte) []byte {
	packet, idAt := publishFrame(topic, payload)
	binary.BigEndian.PutUint16(packet[idAt:], id)
	return packet
}

// Usage is what a process has used since it started. A value is 0 where the system does not tell.
type Usage struct {
	CPU      time.Duration // user and system time
	Written  int64         // bytes written to disks
	WakeUps  int64         // voluntary context switches
	Resident int64         // bytes in memory at present
}

// Usage reads the broker's usage from the system, which does not wake the broker up.
func (b *Broker) Usage() Usage {
	p := b.process
	return Usage{p.CPU(), p.BytesWritten(), p.wakeUps(), p.resident()}
}
