package inputs

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/ingest"
)

// inputOf returns a stored message as a module gets it: with its properties, and with the sender in
// $.cdid and $.cmid.
func inputOf(m *forward.Message, name string) (ingest.Input, error) {
	properties, err := ingest.ParseBag(m.Bag)
	if err != nil {
		return ingest.Input{}, err
	}
	// No sender may claim to be another. The sender's output is left out, because a module that passes
	// the message on would otherwise send it with two output names.
	properties = slices.DeleteFunc(properties, func(p ingest.Property) bool {
		key := strings.ToLower(p.Key)
		return key == "$.cdid" || key == "$.cmid" || strings.HasPrefix(key, "iothub-connection-") || p.Key == "$.on"
	})
	properties = append(properties, ingest.Property{Key: "$.cdid", Value: m.Device})
	if m.Module != "" {
		properties = append(properties, ingest.Property{Key: "$.cmid", Value: m.Module})
	}
	return ingest.Input{Name: name, Properties: properties, Body: m.Body}, nil
}
