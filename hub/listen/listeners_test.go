package listen

import (
	"errors"
	"net"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestListenersWithoutHost(t *testing.T) {
	loopback := []listenHost{{Addr: "127.0.0.1"}, {Addr: "::1", optional: true}}
	for _, tc := range []struct {
		name      string
		hostnames []string
		listener  string
		anywhere  bool
		want      []listenHost
	}{
		{name: "localhost means both loopbacks", hostnames: []string{"localhost"}, want: loopback},
		{name: "the default", hostnames: []string{"localhost", "127.0.0.1"}, want: loopback},
		{name: "a loopback address means itself", hostnames: []string{"127.0.0.21"}, want: []listenHost{{Addr: "127.0.0.21"}}},
		{name: "several", hostnames: []string{"127.0.0.21", "127.0.0.22", "::1"}, want: []listenHost{{Addr: "127.0.0.21"}, {Addr: "127.0.0.22"}, {Addr: "::1"}}},
		{name: "a name below localhost", hostnames: []string{"hub.localhost", "127.0.0.21"}, want: []listenHost{{Addr: "127.0.0.21"}, loopback[0], loopback[1]}},
		{name: "a public name means all interfaces", hostnames: []string{"localhost", "hub.example.com"}, want: []listenHost{{}}},
		{name: "a public address means all interfaces", hostnames: []string{"10.0.0.1"}, want: []listenHost{{}}},
		{name: "plain MQTT stays on loopback", hostnames: []string{"hub.example.com"}, listener: "mqtt", want: loopback},
		{name: "unless allowed elsewhere", hostnames: []string{"hub.example.com"}, listener: "mqtt", anywhere: true, want: []listenHost{{}}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := &config.Config{Hostnames: tc.hostnames, Listeners: config.ListenersConfig{PlainAnywhere: tc.anywhere}}
			if got := hostsOf(c, tc.listener); !reflect.DeepEqual(got, tc.want) {
				t.Errorf("hosts %+v, want %+v", got, tc.want)
			}
		})
	}
}

func TestBindOpensEveryPortOnceAndNamesIt(t *testing.T) {
	bound, err := NewBinder(false).Bind(configtest.Node("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	mqtts, admin := bound.Named("mqtts"), bound.Named("admin")
	if mqtts == nil || admin == nil || bound.Named("https") != nil || bound.Named("mqtt") != nil {
		t.Fatalf("listeners %+v", bound.All)
	}
	if mqtts.Port == 0 || !mqtts.Loopback || mqtts.DialAddr() != "127.0.0.1:"+strconv.Itoa(mqtts.Port) {
		t.Errorf("mqtts %+v at %s", mqtts, mqtts.DialAddr())
	}
	// The log is reached from here on: one that was bound and given up for a moment
	// would take a connection and then refuse the next.
	c, err := net.Dial("tcp", bound.Log[0].Addr().String())
	if err != nil {
		t.Fatalf("the log's port: %v", err)
	}
	c.Close()
}

func TestAllSocketsOfAListenerShareAPort(t *testing.T) {
	c := configtest.Node("localhost")
	c.Hostnames = []string{"127.0.0.31", "127.0.0.32"}
	bound, err := NewBinder(false).Bind(c)
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		t.Skip("this system has one loopback address")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	l := bound.Named("mqtts")
	if len(l.Sockets) != 2 {
		t.Fatalf("sockets %v", l.Addrs())
	}
	for _, s := range l.Sockets {
		if s.Addr().(*net.TCPAddr).Port != l.Port {
			t.Errorf("ports differ: %v", l.Addrs())
		}
	}
}

func TestBusyPortIsNamedWithItsOwner(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	port := strconv.Itoa(taken.Addr().(*net.TCPAddr).Port)
	for key, set := range map[string]func(*config.Config){
		"listeners.mqtts": func(c *config.Config) { c.Listeners.MQTTS = ":" + port },
		"listeners.admin": func(c *config.Config) { c.Listeners.Admin = "127.0.0.1:" + port },
		"log.listen":      func(c *config.Config) { c.Log.Listen = config.Addresses{"127.0.0.1:" + port} },
	} {
		t.Run(key, func(t *testing.T) {
			c := configtest.Node("127.0.0.1")
			set(c)
			_, err := NewBinder(false).Bind(c)
			configtest.WantUsage(t, err, key, "port "+port+" is in use", "--"+key)
			owner := "ask: "
			if pid, _ := findPortOwner("127.0.0.1", taken.Addr().(*net.TCPAddr).Port); pid != 0 {
				owner = "process " + strconv.Itoa(os.Getpid())
			}
			if !strings.Contains(err.Error(), owner) {
				t.Errorf("error %q lacks %q", err, owner)
			}
		})
		t.Run(key+" in a demo", func(t *testing.T) {
			c := configtest.Node("127.0.0.1")
			set(c)
			bound, err := NewBinder(true).Bind(c)
			if err != nil {
				t.Fatal(err)
			}
			defer bound.Close()
			var ports []string
			for _, l := range bound.All {
				ports = append(ports, strconv.Itoa(l.Port))
			}
			_, logPort, _ := net.SplitHostPort(bound.Log[0].Addr().String())
			if slices.Contains(append(ports, logPort), port) {
				t.Errorf("ports %v %s: the taken one is among them", ports, logPort)
			}
		})
	}
}

func TestRefusedPortHasTheSystemsRemedy(t *testing.T) {
	refuse := func(network, addr string) (net.Listener, error) {
		if strings.HasSuffix(addr, ":443") || strings.HasSuffix(addr, ":5671") {
			return nil, &net.OpError{Op: "listen", Net: network, Err: os.NewSyscallError("bind", syscall.EACCES)}
		}
		return net.Listen(network, addr)
	}
	for goos, parts := range map[string][]string{
		"linux":   {"setcap 'cap_net_bind_service=+ep'", "AmbientCapabilities=CAP_NET_BIND_SERVICE", "container"},
		"darwin":  {"all interfaces", "launchd"},
		"windows": {"excludedportrange"},
		"freebsd": {"below 1024"},
	} {
		t.Run(goos, func(t *testing.T) {
			c := configtest.Node("127.0.0.1")
			c.Listeners.HTTPS = ":443"
			c.Origin = map[string]string{"listeners.https": "c.yaml:7"}
			_, err := (&binder{Listen: refuse, goos: goos}).Bind(c)
			configtest.WantUsage(t, err, append(parts, "c.yaml:7", "listeners.https", "127.0.0.1:443", "has no permission to listen")...)
		})
	}
	t.Run("a node does without HTTPS and AMQP that nobody asked for", func(t *testing.T) {
		c := configtest.Node("127.0.0.1")
		c.Listeners.HTTPS, c.Listeners.AMQPS = ":443", ":5671"
		bound, err := (&binder{Listen: refuse, goos: "linux"}).Bind(c)
		if err != nil {
			t.Fatal(err)
		}
		defer bound.Close()
		if m := bound.Missing; bound.Named("https") != nil || len(m) != 2 || !strings.Contains(m[0].Impact(), "HTTPS") || !strings.Contains(m[1].Impact(), "AMQP") {
			t.Fatalf("HTTPS %v, missing %+v", bound.Named("https"), m)
		}
		health := bound.Missing[0].Component()
		if health.Name != "https" || health.State != "degraded" || health.Cause != "this user is not allowed to listen on port 443" || len(health.Next) > 90 {
			t.Errorf("the health component is not short and degraded: %+v", health)
		}
	})
	t.Run("a demo takes another", func(t *testing.T) {
		c := configtest.Node("127.0.0.1")
		c.Listeners.HTTPS = ":443"
		bound, err := (&binder{Listen: refuse, goos: "linux", freePorts: true}).Bind(c)
		if err != nil {
			t.Fatal(err)
		}
		defer bound.Close()
		if p := bound.Named("https").Port; p == 443 || p == 0 {
			t.Errorf("port %d", p)
		}
	})
}

func TestMissingIPv6LoopbackIsLeftOut(t *testing.T) {
	noV6 := func(network, addr string) (net.Listener, error) {
		if strings.HasPrefix(addr, "[::1]") {
			return nil, &net.OpError{Op: "listen", Net: network, Err: os.NewSyscallError("bind", syscall.EADDRNOTAVAIL)}
		}
		return net.Listen(network, addr)
	}
	c := configtest.Node("127.0.0.1")
	c.Hostnames = []string{"localhost"}
	bound, err := (&binder{Listen: noV6, goos: "linux"}).Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	if got := bound.Named("mqtts").Addrs(); len(got) != 1 {
		t.Errorf("addresses %v", got)
	}
	c.Hostnames = []string{"::1"}
	_, err = (&binder{Listen: noV6, goos: "linux"}).Bind(c)
	configtest.WantUsage(t, err, "listeners.mqtts", "[::1]:0", "not an address of this machine")
}

func TestFailedBindLeavesNothingOpen(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	opened := 0
	counting := func(network, addr string) (net.Listener, error) {
		l, err := net.Listen(network, addr)
		if err != nil {
			return nil, err
		}
		opened++
		return &countedListener{Listener: l, open: &opened}, nil
	}
	c := configtest.Node("127.0.0.1")
	c.Log.Listen = config.Addresses{taken.Addr().String()}
	if _, err := (&binder{Listen: counting, goos: "linux"}).Bind(c); err == nil {
		t.Fatal("bound a taken port")
	}
	if opened != 0 {
		t.Errorf("%d sockets stay open", opened)
	}
}

type countedListener struct {
	net.Listener
	open *int
}

func (l *countedListener) Close() error { *l.open--; return l.Listener.Close() }

func TestLogWithoutAHostListensEverywhere(t *testing.T) {
	var asked []string
	b := NewBinder(false)
	b.Listen = func(network, addr string) (net.Listener, error) {
		asked = append(asked, addr)
		return net.Listen(network, "127.0.0.1:0")
	}
	l, err := b.bindOne(&config.Config{}, config.ListenerEntry{Name: "log", Key: "--listen", Addr: ":9092"})
	if err != nil {
		t.Fatal(err)
	}
	l.Sockets[0].Close()
	if !slices.Equal(asked, []string{":9092"}) {
		t.Errorf("bound %q", asked)
	}
}
