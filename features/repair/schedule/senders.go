package schedule

import (
	"cmp"
	"slices"
	"time"
)

const (
	// A device is named when it was late namedAfter times, without a pause of senderLife. Marks within
	// oneUpload count once.
	namedAfter = 5
	senderLife = 2 * time.Hour
	oneUpload  = 5 * time.Second
	maxSenders = 32
	maxNamed   = 5
)

// Sender is a device that has sent late readings.
type Sender struct {
	Device string    `json:"device"`
	Times  int       `json:"times"`
	Newest time.Time `json:"newest"`
}

func (l *Ledger) noteSender(id string, now time.Time) {
	l.Senders = slices.DeleteFunc(l.Senders, func(s Sender) bool { return now.Sub(s.Newest) > senderLife })

	i := slices.IndexFunc(l.Senders, func(s Sender) bool { return s.Device == id })
	if i < 0 {
		l.Senders = append(withRoom(l.Senders), Sender{Device: id, Times: 1, Newest: now})
	} else if s := l.Senders[i]; now.Sub(s.Newest) >= oneUpload {
		l.Senders[i] = Sender{Device: id, Times: s.Times + 1, Newest: now}
	}

	slices.SortStableFunc(l.Senders, func(a, b Sender) int { return cmp.Compare(b.Times, a.Times) })
}

// withRoom removes the longest silent sender from the rarer half of a full list. The other half stays, because
// the devices of a large fleet would otherwise displace each other before any of them was named.
func withRoom(senders []Sender) []Sender {
	if len(senders) < maxSenders {
		return senders
	}
	silent := slices.MinFunc(senders[maxSenders/2:], func(a, b Sender) int { return a.Newest.Compare(b.Newest) })
	return slices.DeleteFunc(senders, func(s Sender) bool { return s.Device == silent.Device })
}

// namedSenders returns the devices that keep sending late readings.
func (l *Ledger) namedSenders(now time.Time) (ids []string) {
	for _, s := range l.Senders {
		keepsSending := s.Times >= namedAfter && now.Sub(s.Newest) <= senderLife
		if keepsSending && len(ids) < maxNamed {
			ids = append(ids, s.Device)
		}
	}
	return ids
}
