//go:build lives

package lives

import (
	"maps"
	"net"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/test/lives/model"
)

// replay makes a meter, or a sensor's gateway, connect as Mosquitto's bridge does. The bridge repeats its
// retained messages, and none of those repeats is a reading. It has them only from earlier replays.
type replay struct {
	Device  string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Changed bool   // the device has published a reading while the bridge was away; it always has before its first replay
	Again   bool   // a while after connecting, the device publishes its retained message again, which is a reading
}

// retainedMessage is a message that both a bridge and the hub have retained.
type retainedMessage struct {
	model.Message
	acknowledged time.Time
}

func (replay) pick(d *dice) []action {
	if !d.Broker {
		return nil
	}

	device := d.meter()
	between := oneOf[action](d, wait{}, restart{}, kill{}, send{}).pick(d)
	return slices.Concat([]action{replay{Device: device}}, between, []action{replay{Device: device, Changed: d.chance(3), Again: d.chance(3)}})
}

func (a replay) do(l *life) {
	if !l.Broker || !l.canSend(a.Device) {
		return
	}
	l.endTrouble() // a bridge that is cut off for a while is no longer just connecting
	l.forgetUncertainRetained()

	var queued []model.Message
	if _, hasOne := l.fleet.retained[a.Device]; a.Changed || !hasOne {
		l.ensureDevice(a.Device)
		queued = append(queued, l.measure(a.Device, time.Now()))
	}
	conn := l.bridge(a.Device, queued)

	kept := l.fleet.retained[a.Device].Message
	device, exists := l.model.Devices[a.Device]
	isOwn := exists && kept.Measured.After(device.Created) // and not of a meter that has been replaced
	if a.Again && isOwn && l.mayBeLate(kept) {
		elapse(5 * time.Second)
		_ = l.publishWith(conn, kept, rawmqtt.Retain) // without an acknowledgement, the model asks the hub
	}

	_, _ = conn.Write(rawmqtt.Disconnect()) // a bridge does not care
	conn.Close()
}

// bridge connects the bridge of a device, and sends its repeats around the queued messages.
func (l *life) bridge(device string, queued []model.Message) (conn net.Conn) {
	const bridgeLevel = 0x80 | rawmqtt.V311
	flags := byte(rawmqtt.Retain)

	attempt := func() (err error) {
		if err = l.repeatRetained(conn, device); err != nil {
			return err
		}
		for ; len(queued) > 0; queued = queued[1:] {
			if err = l.publishWith(conn, queued[0], flags); err != nil {
				return err
			}
			l.fleet.retained[device] = retainedMessage{queued[0], time.Now()}
		}
		return l.repeatRetained(conn, device)
	}

	l.insist(func() (err error) {
		if conn, err = l.connectAt(bridgeLevel, l.nextNode(), device); err != nil {
			return err
		}
		if err = attempt(); err != nil {
			conn.Close()

			// The hub may have retained the queued message, so the older one would be a change.
			if len(queued) > 0 {
				delete(l.fleet.retained, device)
				flags |= rawmqtt.Dup
			}
		}
		return err
	})
	return conn
}

// repeatRetained sends all retained messages of a device's bridge. The model is not told, so it expects no reading.
func (l *life) repeatRetained(conn net.Conn, device string) error {
	for _, id := range slices.Sorted(maps.Keys(l.fleet.retained)) {
		sharesGateway := isSensor(id) && isSensor(device)
		if id != device && !sharesGateway {
			continue
		}

		m := l.fleet.retained[id].Message
		l.note("the bridge of %s repeats %s", id, m.ID)
		if err := exchange(conn, m, rawmqtt.Retain); err != nil {
			return err
		}
	}
	return nil
}

// forgetUncertainRetained makes the bridges forget the messages that the hub may have lost since.
func (l *life) forgetUncertainRetained() {
	for _, kind := range []model.Kind{model.InputLost, model.Restored, model.Resumed} {
		loss, _ := l.model.Last(kind)
		maps.DeleteFunc(l.fleet.retained, func(_ string, m retainedMessage) bool { return loss.At.After(m.acknowledged) })
	}
}
