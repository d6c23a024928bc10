package config

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/yamlerror"
)

// Source is where a configuration comes from: a flag wins over the environment, that
// over the file, and that over the default.
type Source struct {
	// Gateway selects the defaults of an edge gateway.
	Gateway bool

	File      string              // YAML; empty: none
	Flags     map[string][]string // what was given on the command line, by key
	Hostname  string              // --hostname
	Kafka     []string            // --kafka
	LookupEnv func(string) (string, bool)
}

// Load merges what there is, reads secrets and validates.
func (s *Source) Load() (*Config, error) {
	c := Default()
	if s.Gateway {
		c = DefaultGateway()
	}
	c.Origin = make(map[string]string)
	if s.File != "" {
		if err := c.readFile(s.File); err != nil {
			return nil, err
		}
	}
	keys := make(map[string]Key)
	for _, k := range Keys(c) {
		keys[k.Path] = k
		if text, ok := s.LookupEnv(k.Env()); ok {
			if err := c.setFrom(k, k.Env(), text); err != nil {
				return nil, err
			}
		}
	}
	for _, path := range SortedPaths(s.Flags) {
		texts := s.Flags[path]
		text := texts[len(texts)-1]
		if keys[path].Value.Type() == reflect.TypeFor[[]string]() {
			text = strings.Join(texts, ",")
		}
		if err := c.setFrom(keys[path], "--"+path, text); err != nil {
			return nil, err
		}
	}
	if s.Kafka != nil {
		SetText(keys["log.kafka"].Value, strings.Join(s.Kafka, ",")) // any text is a list
		c.Origin["log.kafka"] = "--kafka"
	}
	if s.Hostname != "" {
		rest := slices.DeleteFunc(slices.Clone(c.Hostnames), func(h string) bool { return h == s.Hostname })
		c.Hostnames = append([]string{s.Hostname}, rest...)
		c.Origin["hostnames"] = "--hostname"
	}
	if err := c.readSecrets(); err != nil {
		return nil, err
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return c, nil
}

// UnknownVariables lists variables that look like settings and are none: an
// error would break shells that hold variables of other tools.
func UnknownVariables(environ []string) []string {
	known := map[string]bool{EnvPrefix + "CONSOLE": true} // a directory, which package console reads
	for _, k := range Keys(Default()) {
		known[k.Env()] = true
	}
	var unknown []string
	for _, kv := range environ {
		name, _, _ := strings.Cut(kv, "=")
		if strings.HasPrefix(name, EnvPrefix) && !known[name] {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	return unknown
}

func (c *Config) setFrom(k Key, origin, text string) error {
	if IsItems(k.Value.Type()) {
		name := origin
		if file, ok := strings.CutPrefix(text, "@"); ok {
			b, err := textfile.Text(file, textfile.HashComments)
			if err != nil {
				return &Error{Origin: origin, Key: k.Path, Value: text, Reason: err.Error(), Remedy: "give YAML text, or @FILE with a readable file"}
			}
			name, text = file, string(b)
		}
		root, err := ParseYAML(name, []byte(text))
		if err != nil || root == nil {
			return err
		}
		if err := DecodeLeafOrStruct(name, k.Path, root, k.Value, c.Origin); err != nil {
			return err
		}
	} else if allowed, ok := SetText(k.Value, text); !ok {
		if k.Secret {
			text = "***"
		}
		return &Error{Origin: origin, Key: k.Path, Value: text, Allowed: allowed}
	}
	c.Origin[k.Path] = origin
	return nil
}

func (c *Config) readFile(file string) error {
	b, err := textfile.Text(file, textfile.HashComments)
	if err != nil {
		return Usagef("--config: cannot read the configuration file: %v; give the path of a readable YAML file", err)
	}
	root, err := ParseYAML(file, b)
	if err != nil || root == nil {
		return err
	}
	return DecodeNode(file, "", root, reflect.ValueOf(c).Elem(), c.Origin)
}

// ParseYAML returns the only document's root, or nil when there is none.
func ParseYAML(file string, b []byte) (*yaml.Node, error) {
	dec := yaml.NewDecoder(bytes.NewReader(b))
	var doc, second yaml.Node
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		return nil, Usagef("%s: invalid YAML: %v%s", file, strings.TrimPrefix(err.Error(), "yaml: "), yamlerror.Hint(b))
	}
	if err := dec.Decode(&second); !errors.Is(err, io.EOF) {
		return nil, Usagef("%s: the file contains more than one YAML document; remove the --- separator or the extra documents", file)
	}
	if len(doc.Content) == 0 {
		return nil, nil
	}
	return doc.Content[0], nil
}

// readSecrets fills secret fields from the files that their neighbours name;
// the environment, when set, wins over no file and conflicts with one.
func (c *Config) readSecrets() error {
	for _, x := range []struct {
		key, file, what, secretKey string
		secret                     *string
	}{
		{"log.sasl.password_file", c.Log.SASL.PasswordFile, "password", "log.sasl.password", &c.Log.SASL.Password},
		{"files.account_key_file", c.Files.AccountKeyFile, "storage account key", "files.account_key", &c.Files.AccountKey},
		{"oidc.client_secret_file", c.OIDC.ClientSecretFile, "client secret", "oidc.client_secret", &c.OIDC.ClientSecret},
		{"history.s3.secret_key_file", c.History.S3.SecretKeyFile, "secret access key", "history.s3.secret_key", &c.History.S3.SecretKey},
		{"history.s3.session_token_file", c.History.S3.SessionTokenFile, "session token", "history.s3.session_token", &c.History.S3.SessionToken},
		{"backup.s3.secret_key_file", c.Backup.S3.SecretKeyFile, "secret access key", "backup.s3.secret_key", &c.Backup.S3.SecretKey},
		{"backup.s3.session_token_file", c.Backup.S3.SessionTokenFile, "session token", "backup.s3.session_token", &c.Backup.S3.SessionToken},
	} {
		if x.file == "" {
			continue
		}
		secret, err := textfile.Secret(x.file)
		if err != nil {
			return c.unusable(x.key, x.file, err.Error(), "give the path of a readable file that contains the "+x.what)
		}
		if _, fromEnv := c.Origin[x.secretKey]; !fromEnv {
			*x.secret = secret
		}
	}
	return nil
}

// unusable returns the error for a well-formed value that conflicts with another key, or
// that names a file which cannot be used.
func (c *Config) unusable(key, value, reason, remedy string) error {
	return &Error{Origin: c.Origin[key], Key: key, Value: value, Reason: reason, Remedy: remedy}
}

// Bad returns the error for an invalid value, with the place where the key was set.
// allowed is a noun phrase that follows "expected".
func (c *Config) Bad(key, value, allowed, remedy string) error {
	return &Error{Origin: c.Origin[key], Key: key, Value: value, Allowed: allowed, Remedy: remedy}
}
