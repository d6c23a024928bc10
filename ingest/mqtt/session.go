package mqtt

import (
	"encoding/binary"
	"maps"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// subscriptions are what a session has subscribed to. A bit of granted stands
// for each filterKind; prefixes holds the literal prefix of the kinds whose
// filter was not spelled in the usual way, the names of single methods, and the generic filters.
type subscriptions struct {
	granted  uint16
	qos0     uint16 // those granted with QoS 0
	prefixes map[filterKind]string
}

func (s *subscriptions) has(k filterKind) bool { return s.granted&(1<<k) != 0 }

func (s *subscriptions) remove(k filterKind) {
	s.granted &^= 1 << k
	s.qos0 &^= 1 << k
	delete(s.prefixes, k)
}

func (s *subscriptions) add(k filterKind, qos byte, prefix, usual string) {
	s.remove(k)
	s.granted |= 1 << k
	if qos == 0 {
		s.qos0 |= 1 << k
	}
	if prefix != usual {
		if s.prefixes == nil {
			s.prefixes = make(map[filterKind]string)
		}
		s.prefixes[k] = prefix
	}
}

// maxMethodNames bounds the names of the methods that were subscribed to one by one, in
// bytes: with all else they fit into device.MaxSubscriptions. Only a client that also has nearly
// mqtttopic.MaxSetBytes of generic filters can exceed that limit; the hub then refuses to store them.
const maxMethodNames = 2 << 10

// addMethod adds one method by its name as the client spells it. It is false when there
// is no room for another.
func (s *subscriptions) addMethod(name string, qos byte) bool {
	names := s.prefixes[filterMethod]
	if strings.Contains("/"+names, "/"+name+"/") {
		return true
	}
	if len(names)+len(name)+1 > maxMethodNames {
		return false
	}
	s.add(filterMethod, qos, names+name+"/", "")
	return true
}

// removeMethod is false when the method was not subscribed to by itself.
func (s *subscriptions) removeMethod(name string) bool {
	names := "/" + s.prefixes[filterMethod]
	before, after, ok := strings.Cut(names, "/"+name+"/")
	if !ok {
		return false
	}
	if names = strings.TrimPrefix(before+"/"+after, "/"); names == "" {
		s.remove(filterMethod)
	} else {
		s.prefixes[filterMethod] = names
	}
	return true
}

// method returns the topic segment by which the client wants the calls of a method, ""
// when it has not subscribed to them.
func (s *subscriptions) method(name string) string {
	if s.has(filterMethods) {
		return string(appendMethodName(nil, name))
	}
	for spelled := range strings.SplitSeq(s.prefixes[filterMethod], "/") {
		if spelled != "" && sameID([]byte(spelled), name) {
			return spelled
		}
	}
	return ""
}

func (s *subscriptions) clone() subscriptions {
	return subscriptions{s.granted, s.qos0, maps.Clone(s.prefixes)}
}

func (s *subscriptions) equal(o *subscriptions) bool {
	return s.granted == o.granted && s.qos0 == o.qos0 && maps.Equal(s.prefixes, o.prefixes)
}

// subscriptionsFormat is the version of what the hub keeps of a session's
// subscriptions (docs/internals/formats/device-state.md).
const subscriptionsFormat = 1

// storedKinds have the numbers of filters in that format, from 1.
var storedKinds = [...]filterKind{0, filterTwinRes, filterDesired, filterMethods, filterDevicebound, filterInputs, filterModule, filterModuleDevicebound, filterMethod, filterGeneric}

// encode writes the subscriptions as the hub keeps them.
func (s *subscriptions) encode() string {
	if s.granted == 0 {
		return ""
	}
	b := append(make([]byte, 0, 16), subscriptionsFormat)
	for number, k := range storedKinds {
		if number == 0 || !s.has(k) {
			continue
		}
		b = append(b, byte(number)<<1)
		if s.qos0&(1<<k) == 0 {
			b[len(b)-1]++
		}
		if k != filterGeneric { // which comes last; its length would not be the valid UTF-8 that other nodes expect
			b = binary.AppendUvarint(b, uint64(len(s.prefixes[k])))
		}
		b = append(b, s.prefixes[k]...)
	}
	return string(b)
}

// decodeSubscriptions reads what encode wrote; ok is false for what it did not.
func decodeSubscriptions(text string) (s subscriptions, ok bool) {
	if text == "" {
		return s, true
	}
	b := []byte(text)
	if len(text) > device.MaxSubscriptions || b[0] != subscriptionsFormat {
		return s, false
	}
	last := 0
	for b = b[1:]; len(b) > 0; {
		number, qos := int(b[0]>>1), b[0]&1
		if number < len(storedKinds) && storedKinds[number] == filterGeneric {
			filters := mqtttopic.Set(b[1:])
			if qos != 1 || filters == "" || !filters.Valid() {
				return subscriptions{}, false
			}
			s.setFilters(filters)
			return s, true
		}
		length, n := binary.Uvarint(b[1:])
		if number <= last || number >= len(storedKinds) || n <= 0 || n > 1 && b[n] == 0 || length > uint64(len(b)-1-n) {
			return subscriptions{}, false
		}
		b = b[1+n:]
		prefix := string(b[:length])
		if storedKinds[number] == filterMethod && (!strings.HasSuffix(prefix, "/") || strings.Contains("/"+prefix, "//")) {
			return subscriptions{}, false
		}
		s.add(storedKinds[number], qos, prefix, "")
		b, last = b[length:], number
	}
	return s, last > 0
}

// storeSubscriptions has the hub keep the subscriptions that the client asks for, if they are
// others than before and the session outlives its connection. It waits for that:
// a client that was told that it has subscribed may never do it again.
func (c *conn) storeSubscriptions(next *subscriptions) error {
	if c.expiry == 0 || c.subs.equal(next) {
		return nil
	}
	var failed error
	ended := false
	c.link.Subscribed(next.encode(), func(err error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		ended, failed = true, err
		c.space.Broadcast()
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	for !ended && !c.closing {
		c.space.Wait()
	}
	if !ended || failed != nil {
		return errHubBusy
	}
	return nil
}
