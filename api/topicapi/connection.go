package topicapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"unicode"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
)

// The environment variables from which the snippets read the credentials.
const (
	userVariable     = "KAFKA_USER"
	passwordVariable = "KAFKA_PASSWORD"
)

// Connection has the settings with which a Kafka client reads a topic.
type Connection struct {
	Topic     string   `json:"topic"`
	Bootstrap []string `json:"bootstrap"`
	Protocol  string   `json:"protocol"` // security.protocol
	Mechanism string   `json:"mechanism,omitempty"`
	// User is empty if the snippets do not sign in, or if they read the name from KAFKA_USER.
	User     string    `json:"user,omitempty"`
	Group    string    `json:"group"`
	CA       string    `json:"ca,omitempty"`     // PEM
	CAFile   string    `json:"caFile,omitempty"` // where the snippets expect CA
	Notes    []string  `json:"notes"`
	Snippets []Snippet `json:"snippets"`

	upserts bool // the snippets keep a table
}

// Snippet is a program that prints the records of a topic.
type Snippet struct {
	Client string `json:"client"`
	Title  string `json:"title"`
	Code   string `json:"code"`
}

// userPattern admits only names that need no quoting in any snippet.
var userPattern = regexp.MustCompile(`^[A-Za-z0-9._@+-]{1,128}$`)

func (h handlers) connection(ctx context.Context, c *rest.Call) error {
	query := c.R.URL.Query()
	user, caFile := query.Get("user"), cmp.Or(query.Get("caFile"), "ca.pem")
	if user != "" && !userPattern.MatchString(user) {
		return fmt.Errorf("%w: %.70q is not a valid user name; use letters, digits and the characters . _ @ + -", device.ErrArgument, user)
	}
	if len(caFile) > 1024 || strings.ContainsFunc(caFile, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return fmt.Errorf("%w: the path of the CA file is too long or contains control characters", device.ErrArgument)
	}
	port, err := h.topics.Port(ctx, topicOf(c))
	if err != nil {
		return err
	}
	// Neither the admin token nor a person from single sign-on can sign in to Kafka.
	if user == "" && c.User.Name != users.TokenName && userPattern.MatchString(c.User.Name) {
		user = c.User.Name
	}
	return c.Reply(http.StatusOK, rest.Marshal(Connect(topicOf(c), port, user, caFile)))
}

// Connect returns the settings with which a user reads a topic from a port. The user can be empty.
func Connect(topic string, port Port, user, caFile string) Connection {
	c := Connection{Topic: topic, Bootstrap: port.Bootstrap, Protocol: "PLAINTEXT", Mechanism: port.Mechanism, Group: "read-" + topic}
	c.upserts = port.Upserts
	if port.Embedded && user != "" {
		c.Mechanism = cmp.Or(c.Mechanism, "SCRAM-SHA-512")
	}
	if port.TLS {
		c.Protocol = "SSL"
	}
	if port.CA != "" {
		c.CA, c.CAFile = port.CA, caFile
	}
	if c.Mechanism != "" {
		c.Protocol, c.User = "SASL_"+c.Protocol, user
	}
	switch {
	case user != "":
		c.Group = user + "-" + topic
	case c.hasPassword():
		c.Group = "$" + userVariable + "-" + topic
	}
	c.Notes, c.Snippets = c.notes(port), c.snippets()
	return c
}

// hasPassword reports whether clients sign in with a user name and a password.
func (c *Connection) hasPassword() bool {
	return c.Mechanism == "PLAIN" || strings.HasPrefix(c.Mechanism, "SCRAM-")
}

func (c *Connection) notes(port Port) []string {
	notes := []string{}
	add := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
	switch {
	case port.Upserts:
		add("This topic is a table: a record replaces the row with its key, and a record without a value deletes that row.")
	case port.Corrected:
		add("This topic has every version of each row, and withdrawn rows too, so its records do not add up. For the table, read the topic that a sink "+
			"with upserts writes: %s", shellword.Gemello("sink", "apply", "NAME", "--topic", c.Topic, "--kafka", "local", "--kafka-topic", c.Topic+"-table", "--upsert"))
	}
	switch {
	case c.hasPassword() && c.User != "":
		add("Set the environment variable %s to the secret of user %s.", passwordVariable, c.User)
	case c.hasPassword():
		add("Set the environment variables %s and %s to a user's name and secret. The admin token does not work here. "+
			"To create a user, run: gemello user create NAME --role viewer", userVariable, passwordVariable)
	case c.Mechanism != "":
		add("The Kafka cluster uses the SASL mechanism %s. Add the settings that your client needs for that mechanism.", c.Mechanism)
	case port.Embedded:
		add("These settings work only for programs that run as the hub's operating system user or as root. Other programs sign in as a user of the hub, "+
			"with security.protocol=SASL_%s and sasl.mechanism=SCRAM-SHA-512.", c.Protocol)
		add("To create a user, run: %s", shellword.Gemello("user", "create", "NAME", "--role", "viewer"))
		add("For the code that signs in, run: %s", shellword.Gemello("topic", "connect", c.Topic, "--user", "NAME"))
	}
	if c.CA != "" {
		add("The client needs the CA certificate in the file %s.", c.CAFile)
	}
	switch {
	case !port.Embedded:
		add("These are the addresses at which the node reaches its log. " +
			"An external Kafka cluster does not know the hub's users or their roles, so ask its administrator for a Kafka user.")
	case port.LocalOnly && port.Separate:
		add("Only programs on the hub's machine can reach this address. For other machines, see --listen and --auth of gemello log.")
	case port.LocalOnly && port.TLS:
		add("Only programs on the hub's machine can reach this port. For other machines, add the hub's name to hostnames and set log.listen_tls to :PORT.")
	case port.LocalOnly:
		add("Only programs on the hub's machine can reach this port. For other machines, set log.listen_tls.")
	}
	if !port.TLS && !port.LocalOnly {
		add("This port does not encrypt the records.")
	}
	return notes
}
