package config

import (
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/eventlog/signin"
)

const saslMechanisms = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM"

// Credentials are what the node signs in with.
func (s *KafkaSASL) Credentials() signin.SASL {
	extensions := make(map[string]string, len(s.Extensions))
	for _, e := range s.Extensions {
		name, value, _ := strings.Cut(e, "=")
		extensions[name] = value
	}
	return signin.SASL{
		Mechanism: s.Mechanism, User: s.User, Password: s.Password, Token: s.Token, TokenFile: s.TokenFile,
		TokenURL: s.TokenURL, Scope: s.Scope, Extensions: extensions, CredentialsFile: s.CredentialsFile,
	}
}

func (c *Config) validateSASL() error {
	s := &c.Log.SASL
	switch s.Mechanism {
	case "":
		if s.User != "" || s.Password != "" || s.Token != "" || s.TokenFile != "" || s.TokenURL != "" || s.CredentialsFile != "" {
			return c.Bad("log.sasl.mechanism", "", "one of "+saslMechanisms+", because SASL credentials are set", "")
		}
		return nil
	case "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", signin.OAuthBearer, signin.AWSIAM:
	default:
		return c.Bad("log.sasl.mechanism", s.Mechanism, "one of "+saslMechanisms+", or an empty string to disable SASL", "")
	}
	if err := c.validateSASLKeys(); err != nil {
		return err
	}
	var err error
	switch s.Mechanism {
	case signin.OAuthBearer:
		err = c.validateToken()
	case signin.AWSIAM:
		if s.CredentialsFile == "" {
			err = c.validatePassword("an AWS access key ID, unless log.sasl.credentials_file is set")
		}
	default:
		err = c.validatePassword("a user name, because log.sasl.mechanism is set")
	}
	if err != nil || strings.HasPrefix(s.Mechanism, "SCRAM") || c.Log.TLS.Enabled {
		return err
	}
	if slices.ContainsFunc(c.Log.Kafka, func(seed string) bool {
		host, _, err := net.SplitHostPort(seed)
		return err != nil || !IsLoopbackName(host)
	}) {
		shown := "password"
		if s.Mechanism != "PLAIN" {
			shown = "token"
		}
		return c.unusable("log.sasl.mechanism", s.Mechanism, "without TLS, this mechanism sends the "+shown+" over the network unencrypted",
			"set log.tls.enabled to true, or use SCRAM-SHA-512")
	}
	return nil
}

// validateSASLKeys refuses keys that the mechanism has no use for, which are a sign
// that another was meant, and files that can't be read.
func (c *Config) validateSASLKeys() error {
	s := &c.Log.SASL
	for _, k := range []struct {
		name, value string
		file        bool
		of          []string
	}{
		{"token_file", s.TokenFile, true, []string{signin.OAuthBearer, signin.AWSIAM}},
		{"token_url", s.TokenURL, false, []string{signin.OAuthBearer}},
		{"scope", s.Scope, false, []string{signin.OAuthBearer}},
		{"extensions", strings.Join(s.Extensions, ","), false, []string{signin.OAuthBearer}},
		{"credentials_file", s.CredentialsFile, true, []string{signin.AWSIAM}},
	} {
		key := "log.sasl." + k.name
		switch {
		case k.value == "":
		case !slices.Contains(k.of, s.Mechanism):
			return c.unusable(key, k.value, "this key only applies to "+strings.Join(k.of, " and ")+", but log.sasl.mechanism is "+s.Mechanism, "remove the key or change the mechanism")
		case k.file:
			if err := c.readable(key, k.value); err != nil {
				return err
			}
		}
	}
	for _, e := range s.Extensions {
		if name, value, ok := strings.Cut(e, "="); !ok || name == "" || name == "auth" || strings.ContainsAny(value, "\x00\x01") {
			return c.Bad("log.sasl.extensions", e, "NAME=VALUE, such as logicalCluster=lkc-1", "")
		}
	}
	return nil
}

func (c *Config) validatePassword(user string) error {
	s := &c.Log.SASL
	if s.User == "" {
		return c.Bad("log.sasl.user", "", user, "")
	}
	if s.Password == "" {
		return c.Bad("log.sasl.password_file", s.PasswordFile, "a file that contains the password", "alternatively, set GEMELLO_LOG_SASL_PASSWORD")
	}
	return nil
}

// validateToken wants one source of tokens.
func (c *Config) validateToken() error {
	s := &c.Log.SASL
	sources := 0
	for _, given := range []string{s.Token, s.TokenFile, s.TokenURL} {
		if given != "" {
			sources++
		}
	}
	if sources != 1 {
		return c.unusable("log.sasl.mechanism", s.Mechanism, "this mechanism requires exactly one source of tokens",
			"set one of log.sasl.token_file, log.sasl.token_url and GEMELLO_LOG_SASL_TOKEN")
	}
	if s.TokenURL == "" {
		return nil
	}
	u, err := url.Parse(s.TokenURL)
	if err == nil && u.User != nil {
		return c.Bad("log.sasl.token_url", u.Redacted(), "a URL without a user name or password", "set log.sasl.user and log.sasl.password_file instead")
	}
	if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !IsLoopbackName(u.Hostname())) {
		return c.Bad("log.sasl.token_url", s.TokenURL, "a URL such as https://HOST/PATH (http is only allowed for loopback addresses)", "")
	}
	return c.validatePassword("the OAuth client ID, because log.sasl.token_url is set")
}
