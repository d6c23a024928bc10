package deviceactor

import (
	"encoding/binary"
	"time"

	"github.com/gemello/gemello/internal/mqtttopic"
)

// Park implements cluster.Parker. An actor with method calls in progress keeps running, because it must
// fail those calls when it ends.
func (d *deviceActor) Park() (state string, ok bool) {
	if len(d.methods.calls) > 0 {
		return "", false
	}
	c := parkedState{encoded: make([]byte, 0, 128)}
	c.actor(d)
	return string(c.encoded), true
}

// Wake implements cluster.Parker.
func (d *deviceActor) Wake(state string) {
	c := parkedState{encoded: []byte(state), reading: true}
	c.actor(d)
}

// parkedState writes or reads the state of a device actor. One function lists the fields for both
// directions, so the two cannot disagree. The bytes never leave the process, and need no version.
type parkedState struct {
	encoded []byte
	reading bool
}

func (c *parkedState) actor(d *deviceActor) {
	if m := optional(c, &d.current); m != nil { // the ETag and the status matter only during the attach
		c.text(&m.Session)
		c.flag(&m.Clean)
		integer(c, &m.Expiry)
		integer(c, &m.Commands)
	}
	integer(c, &d.offset)
	integer(c, &d.newest)
	for i := range d.features {
		c.flag(&d.features[i])
	}
	if filters := optional[mqtttopic.Set](c, &d.filters); filters != nil {
		c.text((*string)(filters))
	}
	integer(c, &d.change)

	f := &d.commands
	for _, flag := range [...]*bool{&f.fetching, &f.more, &f.failing, &f.retrying} {
		c.flag(flag)
	}
	integer(c, &f.unsettled)
	c.time(&f.fetchedAt, processStart) // with the monotonic clock's reading

	s := &d.session
	c.text(&s.generation)
	integer(c, &s.expiry)
	c.text(&s.subscriptions)
	c.time(&s.disconnectedAt, time.Unix(0, 0)) // by the wall clock, like the times in the log
}

var processStart = time.Now()

func integer[T int | int64 | uint32](c *parkedState, v *T) {
	if !c.reading {
		c.encoded = binary.AppendVarint(c.encoded, int64(*v))
		return
	}
	read, n := binary.Varint(c.encoded)
	*v, c.encoded = T(read), c.encoded[n:]
}

// optional handles whether a pointer is nil, and returns the pointer.
func optional[T any](c *parkedState, p **T) *T {
	present := *p != nil
	c.flag(&present)
	if present && c.reading {
		*p = new(T)
	}
	return *p
}

func (c *parkedState) flag(v *bool) {
	n := 0
	if *v {
		n = 1
	}
	integer(c, &n)
	*v = n == 1
}

func (c *parkedState) text(v *string) {
	n := len(*v)
	integer(c, &n)
	if c.reading {
		*v, c.encoded = string(c.encoded[:n]), c.encoded[n:]
	} else {
		c.encoded = append(c.encoded, *v...)
	}
}

func (c *parkedState) time(v *time.Time, origin time.Time) {
	set := !v.IsZero()
	c.flag(&set)
	if !set {
		return
	}
	since := int64(v.Sub(origin))
	integer(c, &since)
	if c.reading {
		*v = origin.Add(time.Duration(since))
	}
}
