package definition

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"
)

// NoAuthorization and NoHeaders are the values of Authorization and Headers that remove the stored value.
const (
	NoAuthorization = "none"
	NoHeaders       = "none"
)

// hidden stands for a destination of which no part is known to be free of secrets.
const hidden = "(hidden)"

// Destination describes where the sink delivers. It contains the host and the database or
// folder, but no user name, password, token or path of a webhook.
func (s *Sink) Destination() string {
	switch s.Kind() {
	case KindPostgres:
		return shownDatabase(s.Postgres) + ", table " + s.WithDefaults().Table
	case KindFiles:
		if s.IsFolder() {
			return s.Files
		}
		u, err := url.Parse(s.Files)
		if err != nil || u.Host == "" || strings.Contains(u.Path, "@") {
			return hidden
		}
		return u.Scheme + "://" + u.Host + u.Path
	case KindMQTT:
		return s.MQTT
	case KindKafka:
		return s.Kafka + ", topic " + s.WithDefaults().KafkaTopic
	case KindEmail:
		return s.mailDestination()
	case KindWebhook:
		u, err := url.Parse(s.Webhook)
		if err != nil || u.Host == "" {
			return hidden
		}
		if strings.Trim(u.Path, "/") == "" && u.RawQuery == "" {
			return u.Scheme + "://" + u.Host
		}
		return u.Scheme + "://" + u.Host + "/…"
	}
	return s.Action
}

// IsFolder reports whether the sink writes files to a folder below archive.dir.
func (s *Sink) IsFolder() bool { return s.Files != "" && !strings.Contains(s.Files, "://") }

// shownDatabase returns the host and the database of a PostgreSQL URL.
func shownDatabase(address string) string {
	u, err := url.Parse(address)
	// If a password contains an unescaped "/", "?" or "#", its beginning is parsed as the port.
	if err != nil || u.Opaque != "" || u.Scheme == "" || strings.Contains(u.Path+u.Fragment, "@") || u.User == nil && strings.Contains(u.RawQuery, "@") {
		return hidden
	}
	return u.Scheme + "://" + u.Host + u.Path
}

var passwordParameter = regexp.MustCompile(`(^|[\s?&])(ssl)?password\s*=|^[^/]*//[^:/@]*:.*@`)

// NeedsFile reports whether the option's value is certainly a secret, which must be read from a
// file or from standard input. That is not true of a folder, a webhook's URL, a certificate, or the URL
// of a database, mail server or registry without a password.
func (o Option) NeedsFile() bool {
	if !o.Secret || !o.IsSet() {
		return false
	}
	switch value := *o.Value.(*string); o.Key {
	case KindPostgres, "smtp", "registry":
		return passwordParameter.MatchString(value)
	case KindFiles, KindWebhook, "smtp_ca", "kafka_ca", "kafka_cert":
		return false
	case "authorization":
		return value != NoAuthorization
	case "headers":
		return value != NoHeaders
	}
	return true
}

// ReadFiles replaces each value of the form @FILE with the file's text, and refuses a secret that is written out,
// with a reason that begins with refusal. It skips the values for which isFinal returns true.
func (s *Sink) ReadFiles(read func(name string) (string, error), isFinal func(key, value string) bool, refusal string) *Error {
	for _, o := range s.Options() {
		value, ok := o.Value.(*string)
		if !ok || (!o.Secret && o.Key != "template") || isFinal(o.Key, *value) {
			continue
		}
		file, named := strings.CutPrefix(*value, "@")
		if !named && o.NeedsFile() {
			return &Error{o.Key, refusal + " put the value in a file and set " + o.Key + "_file"}
		}
		if !named {
			continue
		}
		text, err := read(file)
		if err != nil {
			return &Error{o.Key, err.Error()}
		}
		*value = strings.TrimSpace(text)
		if *value == "" {
			return &Error{o.Key, "the file is empty"}
		}
	}
	return nil
}

// Redacted returns the definition without its secrets. The name of a folder is no secret, and neither
// is the URL of a registry without credentials.
func (s Sink) Redacted() Sink {
	shown := map[string]bool{KindFiles: s.IsFolder(), "registry": !strings.ContainsAny(s.Registry, "@?")}
	for _, o := range s.Options() {
		if o.Secret && !shown[o.Key] {
			*o.Value.(*string) = ""
		}
	}
	return s
}

// KeepSecrets fills the secrets that s leaves out from the stored definition of the same sink.
// Credentials are kept only while the address stays the same, because whoever changes the address
// must not be able to have them sent there.
func (s *Sink) KeepSecrets(stored *Sink) {
	if s.Kind() == "" {
		s.Postgres, s.Files, s.Webhook, s.Action = stored.Postgres, stored.Files, stored.Webhook, stored.Action
		s.Email, s.MQTT = stored.Email, stored.MQTT
		s.keepKafkaDestination(stored)
	}
	if s.Kafka != "" {
		s.keepKafkaSecrets(stored)
	}
	if len(s.Email) > 0 {
		s.keepMailServer(stored)
	}
	if s.Webhook != "" && s.Secret == "" {
		s.Secret = stored.Secret // signs the posts, and is never sent
	}
	if s.Webhook != "" && s.Webhook == stored.Webhook {
		s.Authorization, s.Headers = cmp.Or(s.Authorization, stored.Authorization), cmp.Or(s.Headers, stored.Headers)
	}
	if s.IsS3() && s.S3Endpoint == stored.S3Endpoint && s.S3SecretKey == "" && (s.S3AccessKey == "" || s.S3AccessKey == stored.S3AccessKey) {
		s.S3AccessKey, s.S3SecretKey = stored.S3AccessKey, stored.S3SecretKey
		s.S3SessionToken = cmp.Or(s.S3SessionToken, stored.S3SessionToken)
	}
}
