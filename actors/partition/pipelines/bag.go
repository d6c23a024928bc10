package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// propertyOf finds an application property of a message: of devices in the bag, else among the
// headers.
func propertyOf(r *partition.Record, fromDevices bool, name string) (string, bool) {
	if !fromDevices {
		v := r.Header(name)
		return string(v), v != nil
	}
	return device.Bag(r.Header(device.HeaderBag)).Property(name)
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
	device.Bag(r.Header(device.HeaderBag)).EachApplicationProperty(yield)
}

// systemProperty returns a system property by the name of its header in the events topic.
func systemProperty(r *partition.Record, fromDevices bool, header string) string {
	if !fromDevices {
		return string(r.Header(header))
	}
	return partition.SystemProperty(header, string(r.Header(device.HeaderAuth)), device.Bag(r.Header(device.HeaderBag)))
}
