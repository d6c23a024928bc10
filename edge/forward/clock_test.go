package forward

import (
	"testing"
	"time"
)

func TestOnlyElapsedTimeMakesAMessageOlder(t *testing.T) {
	const day = 24 * time.Hour
	epoch := time.Unix(30, 0)
	type history struct {
		*machine
		restart func() // as after a crash
		clock   **Clock
	}
	for _, c := range []struct {
		name    string
		start   time.Time
		then    func(history) // ten minutes after the message was accepted
		age     time.Duration
		created time.Time // zero: the message's stamp
	}{
		{name: "time passes", start: today, then: func(h history) { h.pass(day) }, age: day + 10*time.Minute},
		{name: "the clock jumps ahead", start: today, age: 11 * time.Minute, then: func(h history) {
			h.wall, h.stamp = h.wall.Add(400*day), h.stamp.Add(400*day)
			h.pass(time.Minute)
		}},
		{name: "the gateway is stopped for a day", start: today, age: day + 10*time.Minute, then: func(h history) {
			h.pass(day)
			h.restart()
		}},
		{name: "the machine is off for a day", start: today, age: 11 * time.Minute, then: func(h history) {
			(*h.clock).Save()
			h.reboot(today.Add(day))
			h.restart()
			h.pass(time.Minute)
		}},
		{name: "the clock is set, and stamps have not followed", start: epoch, age: 10 * time.Minute, created: today.Add(-10 * time.Minute), then: func(h history) {
			h.wall = today
		}},
		{name: "the clock is set", start: epoch, age: 70 * time.Minute, created: today.Add(-10 * time.Minute), then: func(h history) {
			h.wall, h.stamp = today, today
			(*h.clock).Observe()
			h.pass(time.Hour)
			h.restart()
		}},
		{name: "the clock is set while the gateway is stopped", start: epoch, age: 10 * time.Minute, created: today.Add(-10 * time.Minute), then: func(h history) {
			h.wall, h.stamp = today, today
			h.restart()
		}},
		{name: "the machine restarts in 1970", start: today, age: 12 * time.Minute, then: func(h history) {
			(*h.clock).Save()
			h.reboot(epoch)
			h.restart()
			h.pass(2 * time.Minute)
			h.wall, h.stamp = today.Add(day), today.Add(day)
		}},
		// The oldest jumps are merged, and the time between them is forgotten.
		{name: "the machine restarts very often", start: today, age: (maxJumps - 1) * time.Second, then: func(h history) {
			for range 60 {
				h.pass(time.Second)
				(*h.clock).Save()
				h.reboot(h.wall.Add(day))
				h.restart()
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, dir := newMachine(c.start), t.TempDir()
			var clock *Clock
			restart := func() {
				var err error
				clock, err = OpenClock(m.options(dir))
				check(t, err)
			}
			restart()
			message := &Message{Accepted: m.stamp, TTL: 2 * day}
			m.pass(10 * time.Minute)
			c.then(history{m, restart, &clock})
			if age := message.TTL - clock.ExpiresIn(message); (age - c.age).Abs() > time.Second {
				t.Errorf("the message's age is %v; want %v", age, c.age)
			}
			if c.created.IsZero() {
				c.created = message.Accepted
			}
			if created := message.Accepted.Add(time.Duration(clock.correction(message.Accepted)) * time.Millisecond); created.Sub(c.created).Abs() > time.Second {
				t.Errorf("the message was created at %v; want %v", created, c.created)
			}
			m.pass(2 * time.Second)
			later := &Message{Accepted: m.stamp, TTL: time.Minute}
			if m.pass(time.Minute); !clock.Expired(later) {
				t.Errorf("a later message has %v left after its TTL", clock.ExpiresIn(later))
			}
		})
	}
}

func TestAClockThatIsNeverSetDatesMessagesByTheHub(t *testing.T) {
	m, known := newMachine(time.Unix(30, 0)), false
	o := m.options(t.TempDir())
	o.HubTime = func() (time.Time, bool) { return today, known }
	clock, err := OpenClock(o)
	check(t, err)
	message := &Message{Accepted: m.stamp}
	m.pass(time.Hour)
	if out := outgoing(message, clock.correction(message.Accepted)); out.Bag != "" {
		t.Errorf("without any clock, the bag is %s", out.Bag)
	}
	known = true
	if out := outgoing(message, clock.correction(message.Accepted)); out.Bag != "%24.ctime=2026-03-01T11%3A00%3A00.0000000Z" {
		t.Errorf("the bag is %s", out.Bag)
	}
}
