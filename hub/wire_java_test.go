package hub

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const javaAgent = "com.microsoft.azure.sdk.iot.iot-device-client/2.5.0 (1.8.0_292; Linux; amd64)"

// javaHello is the CONNECT of Azure's SDK for Java.
func javaHello(id string) wiretest.Hello {
	return wiretest.Hello{
		ID: id, Persist: true, KeepAlive: 230,
		User: wiretest.Host + "/" + id + "/?api-version=2020-09-30&DeviceClientType=" + strings.NewReplacer(" ", "%20", "/", "%2F", ";", "%3B", "(", "%28", ")", "%29").Replace(javaAgent),
	}
}

func TestJavaDevices(t *testing.T) {
	t.Parallel()
	on := newWireNode(t).Lines("java", func(_ *wiretest.Client, id string) wiretest.Hello { return javaHello(id) })
	on("a HostName with a dot: 127.0.0.1 is in the certificate", func(n *wiretest.Client, _ string, c *wiretest.Frames) {
		leaf := c.State.PeerCertificates[0]
		if err := leaf.VerifyHostname(wiretest.Host); err != nil {
			n.T.Error(err)
		}
		named := false
		for _, ip := range leaf.IPAddresses {
			named = named || ip.Equal(net.ParseIP(wiretest.Host))
		}
		if !named {
			n.T.Errorf("addresses %v", leaf.IPAddresses)
		}
	})
	on("keep-alive 230, CleanSession 0, api-version 2020-09-30 on MQTT and HTTPS", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Publish(wiretest.EventsOf(id), "{}")
		n.Want(204, "POST", "/devices/"+id+"/messages/events?api-version=2020-09-30", "{}", "Authorization", n.DeviceToken(id), "User-Agent", javaAgent)
	})
	on("?iothub-no-client-cert=true on WSS with SAS", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		h := javaHello(id)
		h.Socket = wiretest.SocketTarget + "?iothub-no-client-cert=true"
		n.Connect(h).Publish(wiretest.EventsOf(id), "{}")
	})
	on("an empty list of authorities", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		for _, socket := range []string{"", wiretest.SocketTarget} {
			asked := false
			h := javaHello(id)
			h.Socket, h.TLS = socket, n.TLS()
			h.TLS.GetClientCertificate = func(r *tls.CertificateRequestInfo) (*tls.Certificate, error) {
				if asked = true; len(r.AcceptableCAs) > 0 {
					n.T.Errorf("%d authorities", len(r.AcceptableCAs))
				}
				return new(tls.Certificate), nil
			}
			n.Connect(h).Ping()
			if !asked {
				n.T.Errorf("%q: no certificate was asked for", socket)
			}
		}
	})
	on("system keys are plain $.mid=, $.cdid always", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Publish(wiretest.EventsOf(id)+"$.mid=m-1&$.cid=c-1&$.ct=application%2Fjson&$.ce=utf-8&$.cdid="+id+"&k=v", `{"t":1}`)
		got := eventsFrom(n, id)
		if len(got) != 1 {
			n.T.Fatalf("%d messages", len(got))
		}
		h := got[0].Headers
		if h["message-id"] != "m-1" || h["correlation-id"] != "c-1" || h["content-type"] != "application/json" || h["content-encoding"] != "utf-8" ||
			h["k"] != "v" || h["iothub-connection-device-id"] != id {
			n.T.Errorf("headers %v", h)
		}
	})
	on("every module telemetry topic ends in /", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		m := id + "/m"
		n.Device(m)
		n.Connect(javaHello(m)).Publish(wiretest.EventsOf(m)+"$.cdid="+id+"&$.cmid=m&k=v/", "{}")
		if got := eventsFrom(n, m); len(got) != 1 || got[0].Headers["k"] != "v" || got[0].Headers["iothub-connection-module-id"] != "m" {
			n.T.Errorf("%+v", got)
		}
	})
	on("twin messages and method answers with QoS 1", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, twinAnswers, methodCalls, twinDesired)
		c.Publish(getTwinTopic+"1", "")
		get := c.Received() // the two are answered in any order
		c.Publish(reportedPatch+"2", `{"a":1}`)
		if patch := c.Received(); !strings.Contains(get.Topic, "/200/") || !strings.Contains(patch.Topic, "/204/") {
			n.T.Errorf("%+v %+v", get, patch)
		}
		called := invoke(n, id, `{"methodName":"m","payload":{"a":1}}`)
		c.Publish(methodAnswers+"7/?$rid="+ridOf(c.Received().Topic), `"done"`)
		if a := <-called; a.Body != `{"status":7,"payload":"done"}` {
			n.T.Errorf("%d %s", a.Status, a.Body)
		}
	})
	on("modules subscribe devicebound of their own", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		m := id + "/m"
		n.Device(m)
		if codes := n.Connect(javaHello(m)).Subscribe(1, "devices/"+id+"/modules/m/messages/devicebound/#"); codes[0] > 1 {
			n.T.Errorf("code %x", codes)
		}
	})
	on("C2D: the bag is read from the first %24 on", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, commandsOf(id)+"#")
		n.Command(id, `{"body":"x","properties":{"app":"1"},"messageId":"m1","ack":"full"}`)
		bag := strings.TrimPrefix(c.Received().Topic, commandsOf(id))
		app, last := strings.Index(bag, "app=1"), strings.LastIndex(bag, "%24.")
		if !strings.HasPrefix(bag, "%24.") || app < last || !strings.Contains(bag, "%24.mid=m1") {
			n.T.Error(bag)
		}
	})
	on("C2D: empty values are left out", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, commandsOf(id)+"#")
		n.Command(id, `{"body":"x","properties":{"empty":"","full":"1"}}`)
		bag := strings.TrimPrefix(c.Received().Topic, commandsOf(id))
		if strings.Contains(bag, "empty") || !strings.Contains(bag, "full=1") {
			n.T.Error(bag)
		}
		c.Leave()
		other := n.Connect(wiretest.Hello{ID: id, Persist: true}) // by another SDK
		n.Command(id, `{"body":"x","properties":{"empty":""}}`)
		if bag := other.Received().Topic; !strings.Contains(bag, "empty=") {
			n.T.Error(bag)
		}
	})
	on("twin results are judged by the topic's status", func(n *wiretest.Client, _ string, c *wiretest.Frames) {
		c.Publish(reportedPatch+"1", `{"a`)
		if m := c.Received(); !strings.HasPrefix(m.Topic, "$iothub/twin/res/400/?$rid=1") || !strings.Contains(m.Body, `"errorCode":400006`) {
			n.T.Errorf("%s %s", m.Topic, m.Body)
		}
	})
	on("a stale $version of a reported patch is 412", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Publish(reportedPatch+"1&$version=1", `{"a":1}`)
		if m := c.Received(); m.Topic != "$iothub/twin/res/204/?$rid=1&$version=2" {
			n.T.Fatal(m.Topic)
		}
		c.Publish(reportedPatch+"2&$version=1", `{"a":2}`)
		if m := c.Received(); m.Topic != "$iothub/twin/res/412/?$rid=2" || !strings.Contains(m.Body, `"errorCode":412001`) {
			n.T.Errorf("%s %s", m.Topic, m.Body)
		}
		twin := n.Twin(id)
		if twin.Member(t, "properties", "reported", "a") != 1.0 || twin.Member(t, "properties", "reported", "$version") != 2.0 {
			n.T.Error(twin.Body)
		}
	})
	on("method names reach the application undecoded", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(0, methodCalls)
		called := invoke(n, id, `{"methodName":"comp*reboot","payload":null}`)
		m := c.Received()
		if !strings.HasPrefix(m.Topic, "$iothub/methods/POST/comp*reboot/?$rid=") {
			n.T.Error(m.Topic)
		}
		c.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), "")
		<-called
	})
	on("an empty method payload becomes {}: null is sent", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(0, methodCalls)
		called := invoke(n, id, `{"methodName":"m"}`)
		m := c.Received()
		if m.Body != "null" {
			n.T.Errorf("payload %q", m.Body)
		}
		c.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), "{}")
		if a := <-called; a.Body != `{"status":200,"payload":{}}` {
			n.T.Error(a.Body)
		}
	})
	on("sendEventAsync reorders messages: they stay as they came", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		var burst []byte
		order := []uint16{3, 1, 4, 2}
		for _, i := range order {
			burst = append(burst, wiretest.PublishPacket(rawmqtt.QoS1, wiretest.EventsOf(id), i, fmt.Sprint(i))...)
		}
		c.Send(burst)
		for _, i := range order {
			c.Acked(i)
		}
		for i, r := range eventsFrom(n, id) {
			if want := fmt.Sprint(order[i]); string(r.Value) != want {
				n.T.Errorf("message %d is %s, want %s", i, r.Value, want)
			}
		}
	})
}

// What azure-iot-wire 13.4 says of clients that have no section of their own.
func TestOtherDevices(t *testing.T) {
	t.Parallel()
	node := newWireNode(t)
	devices := 0
	on := func(line string, test func(n *wiretest.Client, id string)) {
		t.Run(line, func(t *testing.T) {
			devices++
			id := fmt.Sprintf("other-%d", devices)
			n := node.As(t)
			n.Device(id)
			test(n, id)
		})
	}
	on("C#: answers have /? before the request id", func(n *wiretest.Client, id string) {
		c := n.Connect(wiretest.Hello{ID: id})
		c.Subscribe(1, twinAnswers)
		c.Publish(getTwinTopic+"1", "")
		if m := c.Received(); !strings.Contains(m.Topic, "/200/?$rid=") {
			n.T.Error(m.Topic)
		}
	})
	on("C#: module filter modules/{mid}/#", func(n *wiretest.Client, id string) {
		n.Device(id + "/m")
		if codes := n.Connect(wiretest.Hello{ID: id + "/m"}).Subscribe(1, "devices/"+id+"/modules/m/#"); codes[0] > 1 {
			n.T.Errorf("code %x", codes)
		}
	})
	on("C#: will message", func(n *wiretest.Client, id string) {
		c := n.Connect(wiretest.Hello{ID: id, Will: wiretest.EventsOf(id) + "k=v", WillBody: "gone"})
		c.Conn.Close()
		hubtest.Eventually(n.T, "the will", func() bool {
			got := eventsFrom(n, id)
			return len(got) == 1 && got[0].Headers["iothub-MessageType"] == "Will" && got[0].Headers["k"] == "v"
		})
	})
	on("C: percent-encoding in lower case", func(n *wiretest.Client, id string) {
		h := wiretest.Hello{ID: id, User: wiretest.Host + "/" + id + "/?api-version=2020-09-30&DeviceClientType=iothubclient%2f1.9.0%20(native%3b%20Linux%3b%20x86_64)", KeepAlive: 240}
		h.Password = lowerCaseToken(n, id)
		c := n.Connect(h)
		c.Publish(wiretest.EventsOf(id)+"%24.mid=a%2fb&p=c%3dd", "{}")
		if got := eventsFrom(n, id); len(got) != 1 || got[0].Headers["message-id"] != "a/b" || got[0].Headers["p"] != "c=d" {
			n.T.Errorf("%+v", got)
		}
	})
	on("direct MQTT: user name without /?, QoS 0", func(n *wiretest.Client, id string) {
		for _, user := range [...]string{"/api-version=2016-11-14", "", "/"} {
			h := wiretest.Hello{ID: id, User: wiretest.Host + "/" + id + user}
			c := n.Connect(h)
			c.Send(wiretest.PublishPacket(rawmqtt.QoS0, wiretest.EventsOf(id), 0, "{}"))
			c.Ping()
		}
		if got := eventsFrom(n, id); len(got) != 3 {
			n.T.Errorf("%d messages", len(got))
		}
	})
	on("Node: certificates of the server's whole chain", func(n *wiretest.Client, id string) {
		state := n.Connect(wiretest.Hello{ID: id}).State
		if _, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: n.Roots, DNSName: wiretest.Host}); err != nil {
			n.T.Error(err)
		}
	})
}

// lowerCaseToken is a device's token as the SDK for C writes it.
func lowerCaseToken(n *wiretest.Client, id string) string {
	lower := strings.NewReplacer("/", "%2f", "=", "%3d", "+", "%2b")
	sr, se := lower.Replace(wiretest.Host+"/devices/"+id), fmt.Sprint(time.Now().Add(time.Hour).Unix())
	key, err := base64.StdEncoding.DecodeString(n.Keys.Primary.Reveal())
	if err != nil {
		n.T.Fatal(err)
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(sr + "\n" + se))
	return "SharedAccessSignature sr=" + sr + "&sig=" + lower.Replace(base64.StdEncoding.EncodeToString(mac.Sum(nil))) + "&se=" + se
}
