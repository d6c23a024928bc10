package released_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	mqtt "github.com/eclipse/paho.mqtt.golang"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/hubtest"
)

// plantClient is a client with a persistent session. It uses MQTT 3.1.1, because the hub ends the
// sessions of MQTT 5 after a week.
type plantClient struct {
	mqtt.Client
	connected *mqtt.ConnectToken
	messages  chan mqtt.Message
}

// trySignIn connects maria or a device, and waits until the hub has accepted or refused the client.
func (p *releasedPlant) trySignIn(name string) *plantClient {
	p.T.Helper()
	info, _ := p.At()
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: info.Hostnames[0]}
	config.RootCAs.AppendCertsFromPEM(catest.Must(os.ReadFile(info.CA)))
	c := &plantClient{messages: make(chan mqtt.Message, 64)}
	o := mqtt.NewClientOptions().AddBroker("tls://" + info.Listen["mqtts"][0]).SetTLSConfig(config).SetProtocolVersion(4).
		SetClientID(name).SetUsername(name).SetCleanSession(false).SetAutoReconnect(false).SetAutoAckDisabled(true).
		SetDefaultPublishHandler(func(_ mqtt.Client, m mqtt.Message) {
			m.Ack() // before the test can disconnect
			c.messages <- m
		})
	switch {
	case name == "maria":
		o.SetPassword(p.Secret)
	case p.Certificates[name] != "":
		config.Certificates = []tls.Certificate{p.certificate(name)}
	default:
		o.SetPassword(cmdtest.MovedKey)
	}
	c.Client = mqtt.NewClient(o)
	c.connected = c.Connect().(*mqtt.ConnectToken)
	if !c.connected.WaitTimeout(cmdtest.Within) {
		p.T.Fatalf("%s gets no CONNACK", name)
	}
	return c
}

func (p *releasedPlant) signIn(name string) *plantClient {
	p.T.Helper()
	c := p.trySignIn(name)
	p.await("connect "+name, c.connected)
	return c
}

func (c *plantClient) close() { c.Disconnect(uint(cmdtest.Within.Milliseconds())) }

func (p *releasedPlant) await(what string, token mqtt.Token) {
	p.T.Helper()
	if done := token.WaitTimeout(cmdtest.Within); !done || token.Error() != nil {
		p.T.Fatalf("cannot %s: answered %t, error %v", what, done, token.Error())
	}
}

// receiveThrough returns a client's messages up to the first message that has the given payload.
func (p *releasedPlant) receiveThrough(c *plantClient, last string) (got []string) {
	p.T.Helper()
	for timeout := time.After(cmdtest.Within); ; {
		select {
		case m := <-c.messages:
			got = append(got, fmt.Sprintf("%s q%d %s", m.Topic(), m.Qos(), m.Payload()))
			if string(m.Payload()) == last {
				return got
			}
		case <-timeout:
			p.T.Fatalf("received %q, but not %s", got, last)
		}
	}
}

// report publishes the temperatures of a device as retained messages.
func (p *releasedPlant) report(id string, temperatures ...int) {
	p.T.Helper()
	c := p.signIn(id)
	defer c.close()
	for _, v := range temperatures {
		p.await("publish as "+id, c.Publish("tele/"+id+"/SENSOR", 1, true, fmt.Sprintf(`{"temperature":%d}`, v)))
	}
}

// writeSessions leaves maria subscribed to the temperatures. It also leaves a device that has
// received one message, and for which two messages wait.
func (p *releasedPlant) writeSessions() {
	maria := p.signIn("maria")
	p.await("subscribe", maria.Subscribe("tele/+/SENSOR", 1, nil))
	maria.close()

	p.CLI("mqtt", "allow", "--device", releasedCertified, "--subscribe", "lights/#")
	lamp := p.signIn(releasedCertified)
	p.await("subscribe", lamp.Subscribe("lights/#", 2, nil))
	p.CLI("mqtt", "publish", "lights/hall", "--body", "received", "--qos", "1")
	p.receiveThrough(lamp, "received")
	lamp.close()
	hubtest.Eventually(p.T, "the end of the connections", func() bool { return p.CLI("mqtt", "clients", "--state", "connected", "--json") == "" })
	p.CLI("mqtt", "publish", "lights/hall", "--body", "on", "--qos", "1", "--retain")
	p.CLI("mqtt", "publish", "lights/yard", "--body", "off", "--qos", "2")
}

func (p *releasedPlant) retained(header ...string) []string {
	var list struct {
		Topics []struct{ Topic, Body string }
	}
	p.Must("GET", "/mqtt/topics?retained=true", nil, &list, header...)
	return sortedTexts(list.Topics)
}

func (p *releasedPlant) checkRetained() {
	p.want("the retained messages", p.retained(), `[{lights/hall on} {tele/fleet-1/SENSOR {"temperature":`+p.either("34", "31")+
		`}} {tele/fleet-2/SENSOR {"temperature":32}} {tele/fleet-3/SENSOR {"temperature":33}}]`)
}

// checkSessionsResume expects the waiting messages and then a new message, without subscribing. A
// backup has the subscriptions, but no waiting messages.
func (p *releasedPlant) checkSessionsResume() {
	maria, lamp := p.signIn("maria"), p.signIn(releasedCertified)
	defer maria.close()
	defer lamp.close()
	p.want("the sessions are present", []bool{maria.connected.SessionPresent(), lamp.connected.SessionPresent()}, "[true true]")

	p.report("fleet-2", 35)
	const waiting = `tele/fleet-1/SENSOR q1 {"temperature":31} tele/fleet-2/SENSOR q1 {"temperature":32} tele/fleet-1/SENSOR q1 {"temperature":34} `
	p.want("maria's messages", p.receiveThrough(maria, `{"temperature":35}`), "["+p.either(waiting, "")+`tele/fleet-2/SENSOR q1 {"temperature":35}]`)

	p.CLI("mqtt", "publish", "lights/yard", "--body", "new", "--qos", "2")
	p.want("the device's messages", p.receiveThrough(lamp, "new"), "["+p.either("lights/hall q1 on lights/yard q2 off ", "")+"lights/yard q2 new]")
	p.await("subscribe", lamp.Subscribe("lights/hall", 1, nil))
	p.want("the retained message of a new subscription", p.receiveThrough(lamp, "on"), "[lights/hall q1 on]")
}
