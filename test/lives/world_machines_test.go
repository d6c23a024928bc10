//go:build lives

package lives

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/logusers"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/test/lives/memnet"
)

// These addresses exist only in the network in memory.
const (
	logIP      = "127.73.0.100"
	logAddress = logIP + ":9092"
	outsideIP  = "127.73.0.200"
	hostName   = "hub.test"
)

// The users file of a node's own log has one user.
const logUsersFile, logReader, logReaderPassword = "log-users", "consumer", "battery-staple"

// syncTime is how long the log takes to sync its disk. Without it, no kill could hit a commit.
const syncTime = 2 * time.Millisecond

// process is a node or a log while it runs.
type process struct {
	dir  string
	host *memnet.Host
	stop func() // returns when the process has ended; nil while it is down
}

func (p *process) isUp() bool { return p.stop != nil }

func (p *process) shutDown() {
	p.stop()
	p.stop = nil
}

// kill does what kill -9 does. A goroutine cannot be killed, so kill copies the files while nothing runs, and
// cuts the process off. It then lets the process stop in its own way, and puts the copy back.
func (l *life) kill(p *process) {
	synctest.Wait()
	l.lastKill = time.Now()
	dirs := []string{p.dir}
	if l.Apart && !l.hasSeparateLog() { // no cut keeps the node from its own log
		dirs = append(dirs, l.historyDir())
	}
	for _, dir := range dirs {
		l.copyDir(dir, dir+".killed")
	}
	p.host.Kill()

	p.shutDown()
	for _, dir := range dirs {
		l.check(os.RemoveAll(dir))
		l.check(os.Rename(dir+".killed", dir))
	}
}

type node struct {
	process
	number int // from 1
	info   *datadir.RunInfo
}

func (n *node) name() string { return fmt.Sprint("n", n.number) }
func (n *node) ip() string   { return fmt.Sprint("127.73.0.", n.number) }

type logProcess struct{ process }

func (l *life) startMachines() {
	l.writeCertificate()
	l.check(os.WriteFile(l.path(logUsersFile), []byte(logReader+":"+logReaderPassword+" read:*\n"), 0o600))
	if l.Apart {
		l.check(os.MkdirAll(l.historyDir(), 0o700))
	}
	if l.hasSeparateLog() {
		l.log = &logProcess{process{dir: l.path("log")}}
		l.startLog()
	}
	for range l.Nodes {
		l.startNode(l.newNode())
	}
}

// newNode adds a node that is down, with the lowest free number.
func (l *life) newNode() *node {
	n := &node{number: 1}
	for slices.ContainsFunc(l.nodes, func(other *node) bool { return other.number == n.number }) {
		n.number++
	}

	n.dir = l.path(n.name())
	l.check(os.RemoveAll(n.dir))
	l.nodes = append(l.nodes, n)
	return n
}

// node returns the node that an action names. Any number stands for some node.
func (l *life) node(number int) *node { return l.nodes[max(number-1, 0)%len(l.nodes)] }

// nextNode returns the nodes that are up in turn, as a load balancer would.
func (l *life) nextNode() *node {
	up := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return !n.isUp() })
	l.turn++
	return up[l.turn%len(up)]
}

func (l *life) historyDir() string {
	if l.Nodes > 1 || l.Apart {
		return l.path("history")
	}
	return filepath.Join(l.nodes[0].dir, "history")
}

func (l *life) configOf(n *node) *config.Config {
	c := config.Default()
	c.Data = n.dir
	c.Node.Name = n.name()
	c.Hostnames = []string{hostName}
	c.Listeners = config.ListenersConfig{MQTTS: n.ip() + ":8883", HTTPS: n.ip() + ":443", Admin: n.ip() + ":7080"}
	c.TLS.Cert, c.TLS.Key = l.path(certificateFile), l.path(keyFile)
	c.Secrets.Key = strings.Repeat("6b", config.HubKeyBytes)
	c.MQTT.Generic = true
	c.MQTT.Broker = l.Broker
	c.Routing.PrivateWebhooks = true
	c.Files.KeepFree = 1 << 20

	c.Log.Partitions = l.Partitions
	c.Log.Retention = config.Duration(l.Retention)
	c.Log.Listen = config.Addresses{n.ip() + ":9092"}
	c.History.Keep = config.Duration(l.Keep)
	c.History.Location = l.historyDir()
	c.Archive.Dir = l.archiveDir()

	if l.hasSeparateLog() {
		login := l.logCredentials()
		c.Log.Kafka = []string{logAddress}
		c.Log.SASL = config.KafkaSASL{Mechanism: login.Mechanism, User: login.User, Password: login.Password}
	} else {
		c.Log.AuthFile = l.path(logUsersFile)
	}
	if l.Nodes > 1 {
		c.Cluster.Listen = n.ip() + ":7946"
	}
	return c
}

// startNode returns when the node serves its ports.
func (l *life) startNode(n *node) {
	l.note("gemello serve --data %s --log.partitions %d --log.retention %s --history.keep %s", n.dir, l.Partitions, config.Duration(l.Retention), config.Duration(l.Keep))
	n.host = l.net.Host(n.ip())
	ready := make(chan *datadir.RunInfo, 1)
	o := hub.Options{
		Config: l.configOf(n), Logger: l.logger(n.name()), Network: n.host, NoMemoryWatch: true, SyncDelay: syncTime, Drain: hub.NewDrain(),
		Ready: func(info *datadir.RunInfo) {
			select {
			case ready <- info:
			default: // a node can restart by itself
			}
		},
	}
	adapted := l.plantFault(&o)
	adapted.Backup = l.paceBackup
	o.Features = features.All(adapted)

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := hub.Serve(ctx, o); err != nil && ctx.Err() == nil {
			l.check(fmt.Errorf("node %s has ended: %w", n.name(), err))
		}
	}()

	n.stop = func() {
		o.Drain.Hurry()
		cancel()
		l.await(ended, n.name()+" does not stop")
	}
	select {
	case n.info = <-ready:
	case <-time.After(giveUpAfter):
		l.check(fmt.Errorf("%s does not start", n.name()))
	}
}

func (l *life) startLog() {
	l.log.host = l.net.Host(logIP)
	listener, err := l.log.host.Listen("tcp", logAddress)
	l.check(err)

	server, err := logusers.Start(context.Background(), logserver.Options{
		Dir: l.log.dir, FS: logserver.SlowDisk(syncTime), SyncWrites: true, Retention: l.Retention, Listener: listener, Logger: l.logger("log"),
		ShareSecret: true,
	}, config.Default().Hub)
	l.check(err)
	l.log.stop = func() { l.check(server.Close()) }
}

// logCredentials returns what a Kafka client signs in with, because a connection in memory has no owner.
func (l *life) logCredentials() logserver.Credentials {
	if !l.hasSeparateLog() {
		return logserver.Credentials{Mechanism: "SCRAM-SHA-256", User: logReader, Password: logReaderPassword}
	}

	login, err := logserver.NodeCredentials(l.log.dir)
	l.check(err)
	return login
}

func (l *life) kafkaAddress() string {
	if l.hasSeparateLog() {
		return logAddress
	}
	return l.nodes[0].ip() + ":9092"
}

// inTrouble notes an incident that goes on during the next actions. The function waits for its end, or ends it.
func (l *life) inTrouble(end func()) { l.trouble = append(l.trouble, end) }

// endTrouble ends all incidents, and waits until the hub answers again.
func (l *life) endTrouble() {
	if len(l.trouble) == 0 {
		return
	}

	ends := l.trouble
	l.trouble = nil
	for _, end := range ends {
		end()
	}
	l.awaitReady()
}

func (l *life) logger(name string) *slog.Logger {
	out := io.Discard
	if l.options.Verbose {
		out = os.Stdout
	}
	return slog.New(slog.NewTextHandler(out, nil)).With("process", name)
}
