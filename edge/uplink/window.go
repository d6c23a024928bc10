package uplink

import (
	"reflect"

	"github.com/Azure/go-amqp"
)

// window is the number of AMQP frames that the hub may send before the gateway confirms them.
const window = 128

// shrinkWindows reduces the memory of each link that is attached to the session afterwards.
//
// go-amqp allocates a link's queues for a full session window of 5,000 frames, and has no option
// for the window. That costs 40 KB for a sender and 80 KB for a receiver, or 28 MB for 100 children.
// The queues grow on demand, so a small window is safe. TestLinksAreSmall fails if an update of the
// library renames the fields.
//
// The session's goroutine is already running, but until the first link exists it only compares
// outgoingWindow with zero. Both the old and the new value give the same result.
//
//go:norace
func shrinkWindows(s *amqp.Session) {
	for _, name := range []string{"incomingWindow", "outgoingWindow"} {
		if field := reflect.ValueOf(s).Elem().FieldByName(name); field.Kind() == reflect.Uint32 {
			*(*uint32)(field.Addr().UnsafePointer()) = window
		}
	}
}
