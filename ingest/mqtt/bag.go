package mqtt

import (
	"encoding/base64"
	"slices"

	"github.com/gemello/gemello/ingest"
)

// buildBag makes the canonical bag of a message: what the topic carries, as
// sent, and behind it the MQTT 5 properties and extra. size is what the bag
// counts for in ingest.MessageSize.
func buildBag(raw string, retain bool, p *properties, extra []ingest.Property) (bag string, size int, err error) {
	raw = ingest.TrimBag(raw)
	if size, err = ingest.CheckBag(raw); err != nil {
		return "", 0, err
	}
	if !retain && p == nil && len(extra) == 0 {
		return raw, size, nil
	}
	add := make([]ingest.Property, 0, 4) // this buffer and the next stay on the stack
	if retain {
		add = append(add, ingest.Property{Key: "mqtt-retain", Value: "true"})
	}
	if p != nil {
		more, err := fromProperties(raw, p)
		if err != nil {
			return "", 0, err
		}
		add = append(add, more...)
	}
	add = append(add, extra...)
	if len(add) == 0 {
		return raw, size, nil
	}
	b := ingest.AppendBag(append(make([]byte, 0, 256), raw...), add...)
	if len(b) > ingest.MaxBag {
		return "", 0, ingest.ErrTooLarge
	}
	return string(b), size + ingest.MessageSize(0, add), nil
}

// fromProperties maps MQTT 5 properties to the bag's. What the topic says wins.
func fromProperties(raw string, p *properties) (add []ingest.Property, err error) {
	var have []ingest.Property
	if p.has(propContentType) || p.has(propCorrelation) {
		if have, err = ingest.ParseBag(raw); err != nil {
			return nil, err
		}
	}
	system := func(key, value string) {
		if !slices.ContainsFunc(have, func(h ingest.Property) bool { return h.Key == key }) {
			add = append(add, ingest.Property{Key: key, Value: value})
		}
	}
	if p.has(propContentType) {
		system("$.ct", string(p.contentType))
	}
	if p.has(propCorrelation) {
		system("$.cid", p.correlationID())
	}
	for _, u := range p.user {
		if u.Key == "" {
			return nil, ingest.ErrInvalid
		}
		add = append(add, u)
	}
	return add, nil
}

// correlationID returns the correlation data, in base64 unless the data is text.
func (p *properties) correlationID() string {
	if isText(p.correlation) {
		return string(p.correlation)
	}
	return base64.StdEncoding.EncodeToString(p.correlation)
}
