package cases

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// properties reads the application properties of messages.
func (r *reader) properties(n *yaml.Node) (map[string]string, error) {
	if n.Kind != yaml.MappingNode {
		return nil, r.wrong(n, "properties", n.Value, "a mapping such as {fPort: 2}")
	}
	all := map[string]string{}
	return all, r.each(n, nil, func(name string, v *yaml.Node) (err error) {
		all[name], err = r.text(name, v)
		return err
	})
}

// message reads an entry with the tag !message, which has properties of its own.
func (r *reader) message(key string, n *yaml.Node) (it item, err error) {
	const allowed = "a mapping such as {payload: !hex 01ff, properties: {fPort: 2}} after !message"
	if n.Kind != yaml.MappingNode {
		return it, r.wrong(n, key, n.Value, allowed)
	}
	var body item
	err = r.each(n, []string{"payload", "properties", "device", "arrival"}, func(member string, v *yaml.Node) (err error) {
		switch member {
		case "properties":
			it.properties, err = r.properties(v)
		case "device":
			it.device, err = r.text(member, v)
		case "arrival":
			it.arrival, err = r.time(member, v)
		default:
			body.value, err = r.json(nil, v, 0)
			if err == nil {
				body, err = r.item(key, resolve(v), body.value)
			}
		}
		return err
	})
	it.binary, it.value, it.file = true, body.value, body.file
	return it, err
}

// headers returns the properties of the input's record with an index, as the log would hold them.
func (in *Input) headers(c *Case, index int, fromDevices bool) (headers []partition.Header) {
	all := map[string]string{}
	maps.Copy(all, c.every.properties)
	maps.Copy(all, in.Properties)
	if index < len(in.items) {
		maps.Copy(all, in.items[index].properties)
	}
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	var bag []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		headers = append(headers, partition.Header{Key: name, Value: []byte(all[name])})
		bag = append(bag, escape(name)+"="+escape(all[name]))
	}
	if fromDevices && bag != nil {
		return []partition.Header{{Key: device.HeaderBag, Value: []byte(strings.Join(bag, "&"))}}
	}
	return headers
}
