package signin

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/xdg-go/scram"
)

// Names of the mechanisms that sign in with more than a password.
const (
	OAuthBearer = "OAUTHBEARER"
	AWSIAM      = "AWS_MSK_IAM"
)

const mechanisms = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, " + OAuthBearer + " or " + AWSIAM

// SASL names the credentials for the log. The zero value is none.
//
// Files are read again for each sign-in, since who renews what is in them does not
// tell.
type SASL struct {
	Mechanism string // one of mechanisms; empty is none
	// User and Password; with AWS_MSK_IAM the id of an access key and its secret,
	// with OAUTHBEARER what TokenURL knows a client by.
	User     string
	Password string

	// Token is that of OAUTHBEARER, or the session token of an access key of AWS.
	// TokenFile holds it instead, when set.
	Token     string
	TokenFile string
	// TokenURL gives tokens for User and Password (client credentials of RFC 6749),
	// within Scope if there is one.
	TokenURL string
	Scope    string
	// TokenClient makes the requests to TokenURL; nil is a client that may reach any address.
	TokenClient *http.Client
	// Extensions are told along with the token, by name.
	Extensions map[string]string

	// CredentialsFile holds the access key in the form of AWS's tools.
	CredentialsFile string
}

// String leaves the secrets out.
func (s SASL) String() string {
	switch {
	case s.Mechanism == "":
		return "none"
	case s.User == "":
		return s.Mechanism
	}
	return s.Mechanism + " as " + s.User
}

// GoString keeps the secrets out of %#v as well.
func (s SASL) GoString() string { return s.String() }

// Error is of credentials that can't be used whichever broker is asked.
type Error struct{ Err error }

func (e *Error) Error() string { return "log: cannot authenticate: " + e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// NewMechanism returns what the Kafka client signs in with, or nil if s names no mechanism.
func NewMechanism(s SASL) (sasl.Mechanism, error) {
	switch strings.ToUpper(s.Mechanism) {
	case "":
		return nil, nil
	case "PLAIN":
		return plain.Auth{User: s.User, Pass: s.Password}.AsMechanism(), nil
	case "SCRAM-SHA-256":
		return newScram("SCRAM-SHA-256", scram.SHA256, s)
	case "SCRAM-SHA-512":
		return newScram("SCRAM-SHA-512", scram.SHA512, s)
	case OAuthBearer:
		return oauth.Oauth(newTokenSource(s).auth), nil
	case AWSIAM:
		return aws.ManagedStreamingIAM(s.accessKey), nil
	}
	return nil, fmt.Errorf("log.sasl.mechanism %q is not supported; use %s", s.Mechanism, mechanisms)
}
