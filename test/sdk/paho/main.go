package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

type options struct{ address, caFile, user, password string }

func main() {
	var o options
	flag.StringVar(&o.address, "address", "localhost:8883", "host and port of the broker")
	flag.StringVar(&o.caFile, "ca", "", "PEM file with the broker's CA")
	flag.StringVar(&o.user, "user", "", "user name")
	flag.StringVar(&o.password, "password", "", "password")
	flag.Parse()
	if err := run(context.Background(), o, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, filters []string) error {
	client, err := connect(ctx, o)
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	var request paho.Subscribe
	for _, filter := range filters {
		request.Subscriptions = append(request.Subscriptions, paho.SubscribeOptions{Topic: filter, QoS: 1})
	}
	if _, err := client.Subscribe(ctx, &request); err != nil {
		return fmt.Errorf("subscribe: %w", err)
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		topic, payload, _ := strings.Cut(lines.Text(), " ")
		if _, err := client.Publish(ctx, &paho.Publish{Topic: topic, QoS: 1, Payload: []byte(payload)}); err != nil {
			return fmt.Errorf("publish: %w", err)
		}
	}
	if err := lines.Err(); err != nil {
		return err
	}
	return client.Disconnect(&paho.Disconnect{})
}

func connect(ctx context.Context, o options) (*paho.Client, error) {
	pem, err := os.ReadFile(o.caFile)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	conn, err := dialer.DialContext(ctx, "tcp", o.address)
	if err != nil {
		return nil, err
	}
	client := paho.NewClient(paho.ClientConfig{
		Conn:              packets.NewThreadSafeConn(conn),
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){printMessage},
	})
	_, err = client.Connect(ctx, &paho.Connect{
		CleanStart: true, KeepAlive: 60,
		Username: o.user, UsernameFlag: true,
		Password: []byte(o.password), PasswordFlag: true,
	})
	return client, err
}

func printMessage(received paho.PublishReceived) (bool, error) {
	retained := 0
	if received.Packet.Retain {
		retained = 1
	}
	_, err := fmt.Fprintf(os.Stdout, "%d %s %s\n", retained, received.Packet.Topic, received.Packet.Payload)
	return true, err
}
