package pipelines

import (
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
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

// ShowProperties lets an envelope read the application properties and the readings of a record outside a core.
func ShowProperties(e *sql.Envelope, headers []partition.Header, fromDevices bool) {
	r := &partition.Record{Headers: headers}
	e.Property = func(name string) (string, bool) { return propertyOf(r, fromDevices, name) }
	e.Properties = func(yield func(name, value string) bool) { eachProperty(r, fromDevices, yield) }
	if fromDevices {
		payload.SetReadings(e, r.Header(device.HeaderReadings))
	} else {
		new(sourceRow).read(r, e)
	}
}

// systemProperty returns a system property by the name of its header in the events topic.
func (c *Core) systemProperty(header string) string {
	r := c.headers
	if !c.readsMessages() {
		return string(r.Header(header))
	}
	value := logrecord.SystemProperty(header, string(r.Header(device.HeaderAuth)), device.Bag(r.Header(device.HeaderBag)))
	if value == "" && c.o.Messages && header == partition.HeaderNames[partition.HeaderCreated] {
		// The hub gets this time as $.ctime, so a query reads the same value in both places.
		if created, set := device.Bag(r.Header(device.HeaderBag)).Property(header); set {
			return created
		}
		if ms, err := strconv.ParseInt(partition.Text(r.Header("accepted")), 10, 64); err == nil {
			return (windows.Tick(ms) * windows.Millisecond).String()
		}
	}
	return value
}

// readsMessages reports whether the records have the headers of the device log.
func (c *Core) readsMessages() bool { return c.o.FromDevices || c.o.Messages }
