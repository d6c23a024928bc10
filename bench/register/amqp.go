package register

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/go-amqp"
)

type amqpConnection struct {
	conn      *amqp.Conn
	requests  *amqp.Sender
	responses *amqp.Receiver
}

func signInAMQP(ctx context.Context, nc *tls.Conn, resource, token string) (connection, error) {
	conn, err := amqp.NewConn(ctx, nc, &amqp.ConnOptions{SASLType: amqp.SASLTypePlain(resource, token)})
	if err != nil {
		// The library has no error type for the outcome of SASL. Code 1 means wrong credentials.
		if strings.Contains(err.Error(), "auth failed with code 0x1:") {
			return nil, ErrUnauthorized
		}
		return nil, err
	}
	c := &amqpConnection{conn: conn}
	if err := c.attach(ctx, resource); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *amqpConnection) attach(ctx context.Context, address string) error {
	s, err := c.conn.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	version := map[string]any{"com.microsoft:api-version": apiVersion}
	if c.responses, err = s.NewReceiver(ctx, address, &amqp.ReceiverOptions{Properties: version}); err != nil {
		return err
	}
	c.requests, err = s.NewSender(ctx, address, &amqp.SenderOptions{Properties: version})
	return err
}

func (c *amqpConnection) ask(ctx context.Context, operation string, body []byte) (response, error) {
	m := &amqp.Message{
		Properties:            &amqp.MessageProperties{CorrelationID: rand.Text()},
		ApplicationProperties: map[string]any{"iotdps-operation-type": "iotdps-register"},
		Data:                  [][]byte{body},
	}
	if operation != "" {
		m.ApplicationProperties = map[string]any{"iotdps-operation-type": "iotdps-get-operationstatus", "iotdps-operation-id": operation}
		m.Data, m.Value = nil, ""
	}
	if err := c.requests.Send(ctx, m, nil); err != nil {
		return rejection(err)
	}
	answer, err := c.responses.Receive(ctx, nil)
	if err != nil {
		return response{}, err
	}
	res := response{http.StatusOK, seconds(answer.ApplicationProperties["retry-after"]), answer.GetData()}
	return res, c.responses.AcceptMessage(ctx, answer)
}

// rejection turns a rejected delivery into the error response that its description holds.
func rejection(err error) (response, error) {
	var rejected *amqp.Error
	var body struct{ ErrorCode int }
	if !errors.As(err, &rejected) || json.Unmarshal([]byte(rejected.Description), &body) != nil || body.ErrorCode < 300000 {
		return response{}, fmt.Errorf("cannot send the request to the provisioning service: %w", err)
	}
	return response{body.ErrorCode / 1000, seconds(rejected.Info["retry-after"]), []byte(rejected.Description)}, nil
}

func (c *amqpConnection) close() { c.conn.Close() }
