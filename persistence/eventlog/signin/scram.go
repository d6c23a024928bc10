package signin

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/xdg-go/scram"
)

// scramMechanism signs in with a password that the log has not got. Its client derives the key
// from the password once and keeps it: a node opens a connection for each partition that it
// takes over, and to derive the key takes as long as all else that a connection needs.
type scramMechanism struct {
	name   string
	client *scram.Client
}

func newScram(name string, hash scram.HashGeneratorFcn, s SASL) (sasl.Mechanism, error) {
	if s.User == "" || s.Password == "" {
		return nil, fmt.Errorf("log.sasl.mechanism %s needs log.sasl.user and log.sasl.password", name)
	}
	// The password counts as it is written, as in the clients of other makers.
	client, err := hash.NewClientUnprepped(s.User, s.Password, "")
	if err != nil {
		return nil, fmt.Errorf("cannot set up SCRAM authentication for log.sasl.user: %w", err)
	}
	return scramMechanism{name, client}, nil
}

func (m scramMechanism) Name() string { return m.name }

func (m scramMechanism) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	c := scramSession{m.client.NewConversation()}
	first, err := c.Step("")
	return c, []byte(first), err
}

type scramSession struct{ *scram.ClientConversation }

// maxIterations is how much work a server may ask for: a second at most. Kafka allows 16,384.
const maxIterations = 1 << 20

var iterations = regexp.MustCompile(`^[^,]*,[^,]*,i=(\d+)`)

func (c scramSession) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if m := iterations.FindSubmatch(challenge); m != nil {
		if n, err := strconv.Atoi(string(m[1])); err != nil || n > maxIterations {
			return false, nil, fmt.Errorf("the broker requested %s SCRAM iterations; at most %d are allowed; create the Kafka user's password with fewer iterations", m[1], maxIterations)
		}
	}
	text, err := c.Step(string(challenge))
	switch {
	case err != nil:
		return false, nil, err
	case !c.Done():
		return false, []byte(text), nil
	case !c.Valid():
		return false, nil, errors.New("SCRAM authentication of the broker failed: the broker did not prove that it knows the password; check that log.kafka names the right brokers")
	}
	return true, nil, nil
}
