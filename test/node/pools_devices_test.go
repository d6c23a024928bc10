package node

import (
	"bytes"
	"crypto/tls"
	"net"
	"net/http"
	"strings"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// The greedy callers of these cases have the same address as the callers that must be served, as
// they would behind a NAT. prepareUsers has created the two devices.
const greedyDevice, modestDevice = "offline-7", "offline-8"

// asDevice returns a client for the devices' ports, and a token for a device.
func (r *poolRig) asDevice(id string) (n *wiretest.Client, token string) {
	n = &wiretest.Client{Node: r.Node}
	n.Owner = n.Policy("iothubowner")
	return n, n.Token("/devices/"+id, n.Owner.KeyName, n.Owner.Key)
}

// deviceGets returns a check that the modest device gets a status at its first attempt, on a new
// connection.
func deviceGets(status int, method, path, body string) func(*poolRig) {
	return func(r *poolRig) {
		r.HTTP.CloseIdleConnections()
		n, token := r.asDevice(modestDevice)
		if got, text := r.Do(method, "https://"+n.Address("https")+path, body, "Authorization", token); got != status {
			r.T.Errorf("another device got %d %s, want %d", got, text, status)
		}
	}
}

// unfinishedBodies has the greedy device send all but the last byte of so many bodies.
func unfinishedBodies(count int, method, path string, size int) func(*poolRig) {
	return func(r *poolRig) {
		n, token := r.asDevice(greedyDevice)
		q := poolRequest{method: method, path: path, body: strings.Repeat(" ", size-1), missing: 1}
		r.sendAndStall(count, n.Address("https"), n.TLS(), q.encode("", token))
	}
}

// silentCase opens more connections to a listener than its pool has places, and sends nothing.
func silentCase(pool, listener string, served func(*poolRig)) poolCase {
	return poolCase{pool: pool, served: served, greedy: func(r *poolRig) {
		r.sendAndStall(int(r.pool(pool).Size)+10, r.Info.Listen[listener][0], nil, nil)
	}}
}

func devicePoolCases() []poolCase {
	const register = "/scope/registrations/r/register?api-version=2019-03-31"
	events := func(id string) string { return "/devices/" + id + "/messages/events" + wiretest.ServiceVersion }
	feedback := func(id string) string { return "/DEFAULT/controller/v1/" + id + "/deploymentBase/1/feedback" }
	large := strings.Repeat("x", 200_000)
	sends := deviceGets(http.StatusNoContent, "POST", events(modestDevice), large)
	connects := func(r *poolRig) {
		n, token := r.asDevice(modestDevice)
		n.Connect(wiretest.Hello{ID: modestDevice, Password: token}).Ping()
	}
	usersRead := func(r *poolRig) {
		r.HTTP.CloseIdleConnections()
		for _, user := range []string{"bob", "admin"} {
			status, text := r.Do("GET", r.Info.Admin+"/api/v1/twins/"+modestDevice, "", "Authorization", "Bearer "+r.secrets[user])
			if status != http.StatusOK {
				r.T.Errorf("%s got %d %s", user, status, text)
			}
		}
	}
	scrapes := func(listener string) func(*poolRig) {
		return func(r *poolRig) {
			status, text := r.Do("GET", "http://"+r.Info.Listen[listener][0]+"/metrics", "", "Authorization", "Bearer "+r.Secret)
			if status != http.StatusOK {
				r.T.Errorf("a scraper got %d %s", status, text)
			}
		}
	}
	return []poolCase{
		silentCase("https-connections", "https", sends),
		silentCase("admin-connections", "admin", usersRead),
		silentCase("metrics-connections", "metrics", scrapes("metrics")),
		silentCase("mqtt-handshakes", "mqtts", connects),
		silentCase("kafka-tls-handshakes", "kafka-tls", func(r *poolRig) {
			n, _ := r.asDevice(modestDevice)
			c, err := tls.DialWithDialer(&net.Dialer{Timeout: hubtest.Patience}, "tcp", n.Address("kafka-tls"), n.TLS())
			if err != nil {
				r.T.Fatal(err)
			}
			c.Close()
		}),
		{pool: "handshake-data", served: func(r *poolRig) { connects(r); sends(r) }, greedy: func(r *poolRig) {
			// Four TLS records of 15 KiB, which begin a ClientHello of 65,000 bytes.
			records := bytes.Repeat(append([]byte{22, 3, 1, 0x3c, 0, 1, 0, 0xfd, 0xe8}, make([]byte, 0x3c00-4)...), 4)
			r.sendAndStall(200, r.Info.Listen["mqtts"][0], nil, records)
			r.sendAndStall(200, r.Info.Listen["https"][0], nil, records)
		}},
		{pool: "request-headers", served: func(r *poolRig) { usersRead(r); sends(r) }, greedy: func(r *poolRig) {
			r.sendAndStall(400, r.Info.Listen["admin"][0], nil, []byte("POST /api/v1/session HTTP/1.1\r\nCookie: "+large[:60_000]))
		}},
		{pool: "admin-requests", served: usersRead, greedy: func(r *poolRig) {
			r.stallAs("vera", int(r.pool("admin-requests").Size), poolRequest{method: "POST", path: "/routing/test", missing: 1})
		}},
		{pool: "metrics-requests", served: scrapes("admin"), greedy: func(r *poolRig) {
			r.sendAndStall(100, r.Info.Listen["admin"][0], nil, bytes.Repeat([]byte("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"), 50))
		}},
		{pool: "https-bodies", served: sends, greedy: unfinishedBodies(260, "POST", events(greedyDevice), 256<<10)},
		{pool: "registration-bodies", served: deviceGets(http.StatusUnauthorized, "PUT", register, "{}"), greedy: unfinishedBodies(50, "PUT", register, 384<<10)},
		{pool: "hawkbit-bodies", greedy: unfinishedBodies(20, "POST", feedback(greedyDevice), 2<<20),
			served: func(r *poolRig) {
				// A refused body frees its memory, so a modest report could also fit by chance.
				if p := r.pool("hawkbit-bodies"); p.Used > p.Size/8*7 {
					r.T.Errorf("one device holds %d of %d bytes", p.Used, p.Size)
				}
				deviceGets(http.StatusOK, "POST", feedback(modestDevice), `{"status":{"execution":"proceeding","details":["`+large+`"]}}`)(r)
			}},
		{pool: "https-requests", testedBy: "hub/listen.TestOneDeviceCannotKeepAllConnectionsBusy"},
		{pool: "hawkbit-downloads", testedBy: "ingest/hawkbit.TestOneDeviceCannotTakeAllSlots"},
		{pool: "block-lists", testedBy: "persistence/files/rest.TestOneClientCannotTakeAllTurnsForLargeBlockLists"},
		{pool: "mqtt-refusals", testedBy: "ingest/mqtt.TestOneAddressCannotTakeAllDelayedRefusals"},
		{pool: "mqtt-buffers", testedBy: "ingest/mqtt.TestOneUserCannotTakeAllBuffers"},
		{pool: "mqtt-wills", testedBy: "ingest/mqtt.TestTheModulesOfOneDeviceCannotTakeAllRoomForWills"},
		{pool: "amqp-handshakes", testedBy: "internal/connlimit.TestWhenANewcomerReplacesATricklingConnection"},
		{pool: "amqp-connections", testedBy: "ingest/amqp/peer.TestOneDeviceCannotTakeAllConnections"},
		{pool: "amqp-messages", testedBy: "ingest/amqp/peer.TestConnectionsShareTheRoomForLargeMessages"},
		{pool: "amqp-twins", testedBy: "ingest/amqp/peer.TestOneDeviceCannotTakeAllRoomForTwins"},
		{pool: "gateway-batches", testedBy: "features/gateways/forwarded.TestAGatewayHoldsTheMemoryOfOneBatch"},
		{pool: "gateway-responses", testedBy: "features/gateways/edgeapi.TestOneGatewayCannotTakeAllTurns"},
	}
}
