package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// settings are the connection parameters of a URL, by their libpq names.
type settings map[string]string

// clientDefaults has a value for each parameter that pgx would otherwise take from the node's PG*
// environment variables or home directory. A sink must connect in the same way on every node, and
// must not send a password of the node's user to the server that a URL names.
func clientDefaults() settings {
	return settings{
		"host": "", "port": "5432", "dbname": "", "user": "", "password": "", "passfile": "", "connect_timeout": "10",
		"sslmode": "prefer", "sslkey": "", "sslcert": "", "sslcertmode": "allow", "sslsni": "1", "sslrootcert": "",
		"sslpassword": "", "sslnegotiation": "postgres", "target_session_attrs": "any", "channel_binding": "prefer",
		"min_protocol_version": "3.0", "max_protocol_version": "3.0", "require_auth": "",
	}
}

var (
	errURLForm   = errors.New("the PostgreSQL URL must have the form postgres://USER:PASSWORD@HOST:PORT/DATABASE")
	errURLEscape = fmt.Errorf("%w, with special characters percent-encoded (such as %%2F for / and %%25 for %%)", errURLForm)
)

// parseURL parses a libpq connection URL. Its errors quote no part of the URL, because any part
// of a malformed URL may belong to the password.
func parseURL(text string) (settings, error) {
	scheme, rest, _ := strings.Cut(strings.TrimSpace(text), "://")
	if scheme != "postgres" && scheme != "postgresql" {
		return nil, errURLForm
	}
	rest, query, _ := strings.Cut(rest, "?")
	hosts, database, _ := strings.Cut(rest, "/")
	escaped := settings{"dbname": database}
	if at := strings.LastIndexByte(hosts, '@'); at >= 0 {
		escaped["user"], escaped["password"], _ = strings.Cut(hosts[:at], ":")
		hosts = hosts[at+1:]
	}
	escaped["host"], escaped["port"] = splitHosts(hosts)
	if strings.Contains(database, "@") {
		return nil, errURLEscape
	}
	for parameter := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		name, value, ok := strings.Cut(parameter, "=")
		if !ok || name == "" || strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_.") != "" {
			return nil, errURLEscape
		}
		if name == "database" {
			name = "dbname"
		}
		escaped[name] = value
	}
	s := settings{}
	for name, value := range escaped {
		value, err := url.PathUnescape(value)
		if err != nil || strings.ContainsRune(value, 0) {
			return nil, errURLEscape
		}
		s[name] = value
	}
	s["host"] = cmp.Or(s["host"], s["hostaddr"])
	return s, s.validate()
}

// splitHosts splits "a:1,b:2" into "a,b" and "1,2".
func splitHosts(list string) (hosts, ports string) {
	var hostList, portList []string
	for host := range strings.SplitSeq(list, ",") {
		port := "5432"
		if colon := strings.LastIndexByte(host, ':'); colon > strings.LastIndexByte(host, ']') {
			host, port = host[:colon], host[colon+1:]
		}
		hostList, portList = append(hostList, strings.Trim(host, "[]")), append(portList, port)
	}
	return strings.Join(hostList, ","), strings.Join(portList, ",")
}

func (s settings) validate() error {
	for port := range strings.SplitSeq(s["port"], ",") {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return errURLEscape
		}
	}
	if slices.Contains(strings.Split(s["host"], ","), "") {
		return fmt.Errorf("%w, but it has no host", errURLForm)
	}
	if s["user"] == "" {
		return fmt.Errorf("%w, but it has no user", errURLForm)
	}
	for _, name := range []string{"service", "servicefile", "passfile"} {
		if _, ok := s[name]; ok {
			return fmt.Errorf("the PostgreSQL URL has the parameter %s, which a sink does not support; put the host, user and password in the URL", name)
		}
	}
	return s.checkSupported()
}

// config returns the configuration of a new connection. It reads the certificate files that the
// URL names, so that a renewed certificate is used without a restart.
func (s settings) config() (*pgconn.Config, error) {
	client, server := clientDefaults(), settings{"application_name": cmp.Or(s["fallback_application_name"], "gemello")}
	if strings.Contains(s["host"], ",") { // a standby is of no use to a sink
		client["target_session_attrs"] = "read-write"
	}
	if s["ssl"] == "true" || s["requiressl"] == "1" {
		client["sslmode"] = "require"
	}
	for name, value := range s {
		if _, ok := client[name]; ok {
			client[name] = value
		} else if !isLocal(name) {
			server[name] = value
		}
	}
	server["client_encoding"] = "UTF8"
	if os.Getenv("PGSERVICE") != "" {
		// pgx offers no way to ignore this variable, except to name another service.
		file, err := emptyServiceFile()
		if err != nil {
			return nil, fmt.Errorf("cannot make the sink ignore the environment variable PGSERVICE (%w); unset the variable and restart the node", err)
		}
		defer os.Remove(file)
		client["servicefile"], client["service"] = file, "empty"
	}
	var text strings.Builder
	escape := strings.NewReplacer(`\`, `\\`, `'`, `\'`)
	for _, name := range slices.Sorted(maps.Keys(client)) {
		fmt.Fprintf(&text, "%s='%s' ", name, escape.Replace(client[name]))
	}
	config, err := pgconn.ParseConfig(text.String())
	if err != nil {
		if invalid, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
			invalid.ConnString = "" // it contains the password
		}
		return nil, fmt.Errorf("the PostgreSQL URL is not valid: %s", strings.TrimPrefix(err.Error(), "cannot parse ``: "))
	}
	config.RuntimeParams = server
	config.MaxProtocolMessageBodyLen = 64 << 20
	return config, cmp.Or(s.applyKeepalives(config), s.applyHostAddresses(config), s.applyTLSVersions(config))
}

func emptyServiceFile() (string, error) {
	f, err := os.CreateTemp("", "gemello-pgservice-")
	if err != nil {
		return "", err
	}
	_, err = f.WriteString("[empty]\n")
	if err = errors.Join(err, f.Close()); err != nil {
		os.Remove(f.Name())
	}
	return f.Name(), err
}
