package tracker

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// The first byte of a record's key says what the record holds. docs/internals/formats/alarm-state.md
// describes the records.
const (
	kindAlarm   = 'a'
	kindDeleted = 'd'
	kindFields  = 'f'
	kindRule    = 'r'
	kindSender  = 's'
	kindValues  = 'v'
)

// version1 is the first byte of each value. JSON follows, except in the records of kindValues.
const version1 = 1

func ruleKey(name string) string         { return string(kindRule) + name }
func deletedKey(id string) string        { return string(kindDeleted) + id }
func senderKey(table, key string) string { return string(kindSender) + table + "/" + key }
func (e *entry) recordKey() string       { return string(kindAlarm) + e.rule.Name + "/" + e.key }

func encode(v any) []byte { return append([]byte{version1}, mustMarshal(v)...) }

func decode(key string, value []byte, v any) error {
	if len(value) == 0 || value[0] != version1 {
		return fmt.Errorf("the stored alarm record %q has an unknown format version; upgrade this node", key)
	}
	if err := json.Unmarshal(value[1:], v); err != nil {
		return fmt.Errorf("cannot decode the stored alarm record %q: %w", key, err)
	}
	return nil
}

func encodeTime(at windows.Tick) []byte { return encode(at) }

// optional stores windows.Unset as an absent member.
func optional(at windows.Tick) *windows.Tick {
	if at == windows.Unset {
		return nil
	}
	return &at
}

func orUnset(at *windows.Tick) windows.Tick {
	if at == nil {
		return windows.Unset
	}
	return *at
}

type ruleRecord struct {
	Rule       alarm.Stored  `json:"rule"`
	MutedUntil *windows.Tick `json:"mutedUntil,omitempty"`
	GraceUntil *windows.Tick `json:"graceUntil,omitempty"`
	// Outages are the tracker's. They have no record of their own.
	Outages []outageRecord     `json:"outages,omitempty"`
	Missing []alarm.LostDevice `json:"missing,omitempty"`
}

func (t *Tracker) saveRule(r *Rule) {
	t.records[ruleKey(r.Name)] = encode(ruleRecord{r.Stored, optional(r.mutedUntil), optional(r.graceUntil), t.outages.records(), r.missing})
}

type (
	entryRecord struct {
		Alarm      *alarmRecord   `json:"alarm,omitempty"`
		MutedUntil *windows.Tick  `json:"mutedUntil,omitempty"`
		Timer      *messageRecord `json:"timer,omitempty"`
		Clock      *clockRecord   `json:"clock,omitempty"`
		Dismissed  *windows.Tick  `json:"dismissed,omitempty"`
		Reported   bool           `json:"reported,omitempty"`
	}
	alarmRecord struct {
		Since     windows.Tick     `json:"since"`
		Newest    windows.Tick     `json:"newest"`
		Expires   *windows.Tick    `json:"expires,omitempty"` // nil while the alarm is active
		Raises    []windows.Tick   `json:"raises"`
		DeviceID  string           `json:"deviceId,omitempty"`
		Values    string           `json:"values"`
		Ack       *acknowledgement `json:"ack,omitempty"`
		Listeners []listener       `json:"listeners,omitzero"`
		Seen      *windows.Tick    `json:"seen,omitempty"`
		Ending    *messageRecord   `json:"ending,omitempty"`
		Closing   *acknowledgement `json:"closing,omitempty"`
		Told      []telling        `json:"told,omitempty"`
		Present   *messageRecord   `json:"present,omitempty"`
		NoData    bool             `json:"noData,omitempty"`
	}
	messageRecord struct {
		Time     windows.Tick `json:"time"`
		Verdict  verdict      `json:"verdict,omitempty"`
		DeviceID string       `json:"deviceId,omitempty"`
		Values   string       `json:"values,omitempty"`
	}
	clockRecord struct {
		Newest        windows.Tick    `json:"newest"`
		NewestArrival windows.Tick    `json:"newestArrival"`
		LastArrival   windows.Tick    `json:"lastArrival"`
		Applied       *windows.Tick   `json:"applied,omitempty"`
		Held          []messageRecord `json:"held,omitempty"`
	}
)

func (e *entry) encode() []byte {
	record := entryRecord{MutedUntil: optional(e.mutedUntil), Dismissed: optional(e.dismissed), Reported: e.reported}
	if len(e.raises) > 0 {
		record.Alarm = &alarmRecord{
			Since: e.since, Newest: e.newest, Raises: e.raises, DeviceID: e.deviceID, Values: string(e.values), Ack: e.ack,
			Listeners: e.listeners, Closing: e.closing, Told: e.told, NoData: e.noData,
		}
		if !e.active {
			record.Alarm.Expires = &e.expires
		} else if e.rule.ClearAfter != "" {
			record.Alarm.Seen = &e.seen
		}
		if e.ending != nil {
			record.Alarm.Ending = &messageRecord{Time: e.ending.start, Values: string(e.ending.values)}
		}
		if e.present != nil {
			record.Alarm.Present = &messageRecord{Time: e.present.start, Values: string(e.present.values)}
		}
	}
	if e.timer != nil {
		record.Timer = &messageRecord{Time: e.timer.start, DeviceID: e.timer.deviceID, Values: string(e.timer.values)}
	}
	if c := e.clock; c != nil {
		record.Clock = &clockRecord{Newest: c.newest, NewestArrival: c.newestArrival, LastArrival: c.lastArrival, Applied: optional(c.applied)}
		for _, m := range c.held {
			record.Clock.Held = append(record.Clock.Held, messageRecord{m.time, m.verdict, m.deviceID, string(m.values)})
		}
	}
	return encode(record)
}

// restore fills a new entry from its record.
func (e *entry) restore(record *entryRecord) {
	e.stored, e.mutedUntil, e.dismissed, e.reported = true, orUnset(record.MutedUntil), orUnset(record.Dismissed), record.Reported
	if a := record.Alarm; a != nil && len(a.Raises) > 0 {
		e.active, e.since, e.newest, e.expires = a.Expires == nil, a.Since, a.Newest, orUnset(a.Expires)
		e.raises, e.deviceID, e.values, e.ack = a.Raises, e.ownDeviceID(a.DeviceID), []byte(a.Values), a.Ack
		e.seen, e.closing, e.told, e.noData = *cmp.Or(a.Seen, &a.Since), a.Closing, a.Told, a.NoData
		if m := a.Present; m != nil {
			e.present = &timer{start: m.Time, values: []byte(m.Values)}
		}
		if m := a.Ending; m != nil {
			e.ending = &timer{start: m.Time, values: []byte(m.Values)}
		}
		if e.active && a.Listeners != nil {
			e.setListeners(a.Listeners...)
		}
	}
	if m := record.Timer; m != nil {
		e.timer = &timer{start: m.Time, deviceID: e.ownDeviceID(m.DeviceID), values: []byte(m.Values)}
	}
	if c := record.Clock; c != nil {
		e.clock = &keyClock{newest: c.Newest, newestArrival: c.NewestArrival, lastArrival: c.LastArrival, applied: orUnset(c.Applied)}
		for _, m := range c.Held {
			e.clock.held = append(e.clock.held, message{m.Time, m.Verdict, e.ownDeviceID(m.DeviceID), []byte(m.Values)})
		}
	}
}

// outageRecord is the stored form of an outage.
type outageRecord struct {
	After windows.Tick `json:"from"`
	Until windows.Tick `json:"to"`
}

func (list outages) records() (records []outageRecord) {
	for _, o := range list {
		records = append(records, outageRecord(o))
	}
	return records
}

func outagesOf(records []outageRecord) (list outages) {
	for _, r := range records {
		list = append(list, windows.Span(r))
	}
	return list
}
