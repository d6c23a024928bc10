package pipelines

import (
	"net/url"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// messageIDs finds the message and correlation ids in a canonical property bag
// (azure-iot-wire 2.3); nearly all bags hold neither.
func messageIDs(bag string) (message, correlation string) {
	if !strings.Contains(bag, ".mid=") && !strings.Contains(bag, ".cid=") {
		return "", ""
	}
	for pair := range strings.SplitSeq(bag, "&") {
		name, value, _ := strings.Cut(pair, "=")
		switch name {
		case "$.mid", "%24.mid":
			message = unescaped(value)
		case "$.cid", "%24.cid":
			correlation = unescaped(value)
		}
	}
	return message, correlation
}

func unescaped(s string) string {
	if v, err := url.PathUnescape(s); err == nil {
		return v
	}
	return s
}

// propertyOf finds an application property of a message: of devices in the bag, else among the
// headers.
func propertyOf(r *partition.Record, fromDevices bool, name string) (string, bool) {
	if !fromDevices {
		v := r.Header(name)
		return string(v), v != nil
	}
	for pair := range strings.SplitSeq(string(r.Header(device.HeaderBag)), "&") {
		if key, value, _ := strings.Cut(pair, "="); unescaped(key) == name {
			return unescaped(value), true
		}
	}
	return "", false
}

// eachProperty calls yield for each application property of a message, until it returns false.
func eachProperty(r *partition.Record, fromDevices bool, yield func(name, value string) bool) {
	if !fromDevices {
		for _, h := range r.Headers {
			if !yield(h.Key, string(h.Value)) {
				return
			}
		}
		return
	}
	for pair := range strings.SplitSeq(string(r.Header(device.HeaderBag)), "&") {
		key, value, _ := strings.Cut(pair, "=")
		if key = unescaped(key); key != "" && !strings.HasPrefix(key, "$.") && !yield(key, unescaped(value)) {
			return
		}
	}
}
