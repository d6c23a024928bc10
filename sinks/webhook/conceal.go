package webhook

import (
	"encoding/base64"
	"errors"
	"net/url"
	"strings"

	"github.com/gemello/gemello/internal/redact"
)

// Shown returns what of an address may be shown: its host. Path and query may
// hold keys, and are "/…" when there are any.
func Shown(address string) string {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Host == "":
		return Rest
	case (u.Path == "" || u.Path == "/") && u.RawQuery == "":
		return u.Scheme + "://" + u.Host + u.Path
	}
	return u.Scheme + "://" + u.Host + Rest
}

// Rest stands for the part of an address that is not shown.
const Rest = "/…"

// secretsOf lists the parts of an address and of an authorization that an error must not repeat.
func secretsOf(u *url.URL, authorization string) []string {
	all := []string{u.RequestURI(), authorization}
	if scheme, credential, ok := strings.Cut(authorization, " "); ok {
		all = append(all, strings.Fields(credential)...)
		if pair, err := base64.StdEncoding.DecodeString(strings.TrimSpace(credential)); err == nil && strings.EqualFold(scheme, "Basic") {
			all = append(all, strings.SplitN(string(pair), ":", 2)...) // some services take the key as the user name
		}
	}
	all = append(all, strings.Split(u.EscapedPath(), "/")...)
	all = append(all, strings.Split(u.Path, "/")...)
	for _, part := range strings.FieldsFunc(u.RawQuery, func(r rune) bool { return r == '&' || r == ';' }) {
		_, value, ok := strings.Cut(part, "=")
		if !ok {
			value = part
		}
		all = append(all, value)
		if plain, err := url.QueryUnescape(value); err == nil {
			all = append(all, plain)
		}
	}
	return all
}

// Redact removes the keys in a webhook's address from a text that quotes the webhook's response.
func Redact(text, address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return redact.Text(text, address)
	}
	return redact.Text(text, secretsOf(u, "")...)
}

// withoutSecrets removes secrets from an error, and the address with which the HTTP client's errors begin.
func withoutSecrets(err error, secrets []string) error {
	if of, ok := errors.AsType[*url.Error](err); ok {
		err = of.Err
	}
	return redact.Error(err, secrets...)
}
