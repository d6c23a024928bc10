package devices

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// How the core remembers which requests it refused.
//
// A request is in the device log before the core decides on it, so the log cannot tell the audit
// trail what came of the request. A replay can, but only until retention deletes the start of the
// log. So the core stores the reason for each refusal under the request's offset.
//
//   - Accepted requests cost no state. A request was accepted if it names a list, the core has passed
//     its offset, and the list neither holds that offset nor has forgotten it.
//   - The requests of releases that stored no refusals name no list, so they never count as accepted here.
//   - A full list forgets its oldest refusals. Devices and sinks retry all day, so they have a list of
//     their own and cannot push out the refusals of users and services.

// nameRefusals is followed by a list's letter for its refusalList, and then by an offset for a reason.
const nameRefusals = "X"

// The letters of the lists.
const (
	listOfUsers   = "u"
	listOfDevices = "d"
)

const (
	refusalsVersion  = 1
	maxRefusals      = 10_000 // in each list
	forgetRefusals   = 250    // at a time
	maxRefusalReason = 256    // bytes
)

// refusalList describes the stored refusals of one list.
type refusalList struct {
	count int64
	from  int64 // refusals below this offset are forgotten
}

// RefusalListOf returns the value of device.HeaderRefusalList for a request with these headers.
func RefusalListOf(headers []partition.Header) string {
	r := partition.Record{Headers: headers}
	switch kind, _, _ := strings.Cut(partition.Text(r.Header(device.HeaderActor)), ":"); kind {
	case "", "hub", "device", "module", "registration", "sink":
		return listOfDevices
	}
	return listOfUsers
}

func isRefusalList(letter string) bool { return letter == listOfUsers || letter == listOfDevices }

func refusalName(letter string, offset int64) string {
	return fmt.Sprintf("%s%s%016x", nameRefusals, letter, offset)
}

func (l refusalList) encode() []byte {
	return binary.AppendVarint(binary.AppendVarint([]byte{refusalsVersion}, l.count), l.from)
}

func (d *Core) refusalList(letter string) (l refusalList, err error) {
	b, err := d.values.get(nameRefusals + letter)
	if err != nil || len(b) == 0 {
		return l, err
	}
	var i, j int
	if l.count, i = binary.Varint(b[1:]); b[0] == refusalsVersion && i > 0 {
		if l.from, j = binary.Varint(b[1+i:]); j > 0 && 1+i+j == len(b) {
			return l, nil
		}
	}
	return l, fmt.Errorf("%w: cannot decode the stored list %q of refused requests", device.ErrCorrupt, letter)
}

// storeRefusal stores why the core has just refused a record, if the record names a list.
func (d *Core) storeRefusal(r *partition.Record) error {
	letter := string(r.Header(device.HeaderRefusalList))
	if !isRefusalList(letter) {
		return nil
	}
	list, err := d.refusalList(letter)
	if err == nil && list.count >= maxRefusals {
		err = d.forgetOldestRefusals(letter, &list)
	}
	if err != nil {
		return err
	}
	reason := d.refused.Error()
	if len(reason) > maxRefusalReason {
		reason = reason[:maxRefusalReason] + "…"
	}
	list.count++
	d.values.put(refusalName(letter, r.Offset), []byte(strings.ToValidUTF8(reason, "")))
	d.values.put(nameRefusals+letter, list.encode())
	return nil
}

func (d *Core) forgetOldestRefusals(letter string, list *refusalList) error {
	prefix := nameRefusals + letter
	var oldest []string
	after := ""
	if list.from > 0 {
		after = refusalName(letter, list.from-1) // saves the store a walk over deleted keys
	}
	err := d.values.scan(prefix, after, func(name string, _ []byte) (bool, error) {
		oldest = append(oldest, name)
		return len(oldest) < forgetRefusals, nil
	})
	if err != nil {
		return err
	}
	for _, name := range oldest {
		offset, err := strconv.ParseInt(name[len(prefix):], 16, 64)
		if err != nil {
			return fmt.Errorf("%w: the storage key %q of a refused request does not end with a valid log offset", device.ErrCorrupt, name)
		}
		d.values.put(name, nil)
		list.count, list.from = list.count-1, offset+1
	}
	return nil
}

// Verdict returns whether the core accepted a request.
func (d *Core) Verdict(r device.LoggedRequest) (device.Verdict, error) {
	if !isRefusalList(r.RefusalList) || r.Offset >= d.position {
		return device.Verdict{}, nil
	}
	list, err := d.refusalList(r.RefusalList)
	if err != nil || r.Offset < list.from {
		return device.Verdict{}, err
	}
	reason, err := d.values.get(refusalName(r.RefusalList, r.Offset))
	return device.Verdict{Known: err == nil, Refused: string(reason)}, err
}
