package pipeline

import (
	"net/url"
	"strings"
)

const maxRegistryURL = 1024

// ParseRegistry divides the URL of a schema registry into its credentials, which may be nil, and the
// form without credentials by which the hub knows the registry. The error does not repeat the URL.
func ParseRegistry(text string) (address string, credentials *url.Userinfo, _ *Error) {
	u, err := url.Parse(text)
	// If a password contains an unescaped "/", "?" or "#", its end is parsed as a later part of the URL.
	if err != nil || len(text) > maxRegistryURL || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" ||
		strings.ContainsAny(text, "?#,") || strings.Contains(u.Path, "@") {
		return "", nil, &Error{Key: "registry", Value: "(hidden)", Allowed: "one URL such as https://registry.example.com, without a query"}
	}
	return u.Scheme + "://" + strings.ToLower(u.Host) + strings.TrimRight(u.EscapedPath(), "/"), u.User, nil
}

func (p Payload) validateRegistry() *Error {
	address, _, wrong := ParseRegistry(p.Registry)
	switch {
	case wrong != nil:
		return wrong
	case p.Format != JSON && p.Format != Avro && p.Format != Protobuf:
		return &Error{Key: "registry", Value: address, Allowed: "no value, because the setting applies only to the formats avro, protobuf and json"}
	case p.Schema != "" || p.Proto != "" || p.Message != "":
		return &Error{Key: "registry", Value: address, Allowed: "either a registry or the settings schema, proto and message, because each record names its own schema in a registry"}
	}
	return nil
}

// Registries returns the URLs of the schema registries that the pipeline's sources and references use.
func (d *Definition) Registries() (urls []string) {
	if d.Registry != "" {
		urls = append(urls, d.Registry)
	}
	for _, r := range d.References.List() {
		if r.Registry != "" {
			urls = append(urls, r.Registry)
		}
	}
	return urls
}

// ReplaceRegistries replaces each URL of a schema registry with the result of a function.
func (d *Definition) ReplaceRegistries(replace func(url string) (string, error)) (err error) {
	if len(d.Registries()) == 0 {
		return nil
	}
	list := d.References.List()
	places := []*string{&d.Registry}
	for i := range list {
		places = append(places, &list[i].Registry)
	}
	for _, place := range places {
		if *place != "" && err == nil {
			*place, err = replace(*place)
		}
	}
	d.References = ReferencesOf(list...)
	return err
}

// RegistryOf returns the registry of the schemas in a reference's topic, or "".
func (d *Definition) RegistryOf(r Reference) string {
	if r.Registry == "" && r.Topic != "" {
		return d.Registry
	}
	return r.Registry
}
