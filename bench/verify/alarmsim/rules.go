package alarmsim

import (
	"fmt"
	"slices"
	"time"
)

// The limits of the rules.
const (
	raiseAbove, clearBelow = 30, 28
	twinLimit              = 32 // the desired limit of each device with an even number; the others have none
	holdFor                = 300 * time.Millisecond
	silentFor              = time.Second
	rememberFor            = 2 * time.Second
	remindEvery            = time.Second
)

// rule is the body of a request that applies a rule.
type rule map[string]any

// rules returns the rules of the test by name. The alarms of by-site have messages in several
// partitions, whose order the test cannot know, and a user clears those of by-hand at any moment. So the model
// says nothing about those alarms.
func rules() map[string]rule {
	when, clears := fmt.Sprint("t > ", raiseAbove), fmt.Sprint("t < ", clearBelow)
	return map[string]rule{
		"hot":     {"when": when, "clear": clears},
		"held":    {"when": when, "for": holdFor.String()},
		"twin":    {"when": "t > $twin.properties.desired.limit"},
		"by-site": {"when": when, "key": "site"},
		"silent":  {"silent": silentFor.String(), "notify": []string{team}, "remind": remindEvery.String(), "escalate": "1500ms=" + boss},
		"by-hand": {"when": when, "clear": "t < 0"},
		"both":    {"when": when + " AND humidity > 0", "remember": rememberFor.String()},
	}
}

// message is a message as the hub has stored it. T is nil if the message has a humidity instead.
type message struct {
	Time time.Time
	Body struct{ T *int }
}

// change is a raised or cleared event without its alarm.
type change struct {
	state string
	at    int64 // in Unix milliseconds
}

func (c change) String() string {
	return c.state + " at " + time.UnixMilli(c.at).UTC().Format("15:04:05.000")
}

// model returns the changes that the messages of one device must cause if no further message comes.
func model(messages []message, above, below int, hold time.Duration) (changes []change) {
	active := false
	var hotSince time.Time // zero unless the temperature is too high
	raiseBy := func(now time.Time) {
		if due := hotSince.Add(hold); !active && !hotSince.IsZero() && !due.After(now) {
			active, changes = true, append(changes, change{raised, due.UnixMilli()})
		}
	}
	for _, m := range slices.DeleteFunc(slices.Clone(messages), func(m message) bool { return m.Body.T == nil }) {
		raiseBy(m.Time)
		t := *m.Body.T
		switch {
		case t <= above:
			hotSince = time.Time{}
		case hotSince.IsZero():
			hotSince = m.Time
		}
		if active && t < below {
			active, changes = false, append(changes, change{cleared, m.Time.UnixMilli()})
		}
	}
	raiseBy(hotSince.Add(hold))
	return changes
}

// modelOfBoth is model for the rule that needs a temperature and a humidity, which no message has together.
func modelOfBoth(messages []message) (changes []change) {
	active := false
	var temperature, humidity message // the last messages with each
	for _, m := range messages {
		if m.Body.T != nil {
			temperature = m
		} else {
			humidity = m
		}
		switch known := temperature.Body.T != nil && m.Time.Sub(temperature.Time) <= rememberFor; {
		case known && active && *temperature.Body.T <= raiseAbove:
			active, changes = false, append(changes, change{cleared, m.Time.UnixMilli()})
		case known && !active && *temperature.Body.T > raiseAbove && m.Time.Sub(humidity.Time) <= rememberFor:
			active, changes = true, append(changes, change{raised, m.Time.UnixMilli()})
		}
	}
	return changes
}

// expected returns the changes of each rule that the model knows, for the device with a number.
func expected(number int, messages []message) map[string][]change {
	want := map[string][]change{
		"hot":  model(messages, raiseAbove, clearBelow, 0),
		"held": model(messages, raiseAbove, raiseAbove+1, holdFor),
		"both": modelOfBoth(messages),
		"twin": nil,
	}
	if hasTwinLimit(number) {
		want["twin"] = model(messages, twinLimit, twinLimit+1, 0)
	}
	return want
}

func hasTwinLimit(number int) bool { return number%2 == 0 }
