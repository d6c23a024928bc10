package device

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// datedTwin is a twin that was created at the time 1000.
type datedTwin struct {
	Twin
	t *testing.T
}

func newDatedTwin(t *testing.T, tags string) *datedTwin {
	d := &datedTwin{NewTwin(), t}
	if _, err := d.Apply(&TwinChange{Body: []byte(`{"tags":` + tags + `}`)}, time.UnixMilli(1000)); err != nil {
		t.Fatal(err)
	}
	return d
}

// try patches the tags at a time. The dates are since and until.
func (d *datedTwin) try(at int64, tags string, dates ...int64) error {
	c := TwinChange{Body: []byte(`{"tags":` + tags + `}`), KeepsHistory: true, Created: time.UnixMilli(1000)}
	for i, ms := range dates {
		*[]*time.Time{&c.Since, &c.Until}[i] = time.UnixMilli(ms)
	}

	_, err := d.Apply(&c, time.UnixMilli(at))
	return err
}

func (d *datedTwin) patch(at int64, tags string, dates ...int64) {
	d.t.Helper()
	if err := d.try(at, tags, dates...); err != nil {
		d.t.Fatal(err)
	}
}

func tagsAt(p PastTags, ms int64, names ...string) string {
	periods := p.Periods(names)
	period := periods[PeriodAt(periods, ms)]
	if period.Unknown {
		return "unknown"
	}
	return string(period.Tags.AppendDocument(nil))
}

func wantTags(t *testing.T, p PastTags, want map[int64]string, names ...string) {
	t.Helper()
	for ms, tags := range want {
		if got := tagsAt(p, ms, names...); got != tags {
			t.Errorf("the tags at %d are %s, want %s", ms, got, tags)
		}
	}
}

func TestTagPeriodsEqualATwinForEachMillisecond(t *testing.T) {
	const first, last = 990, 1040
	patches := []string{`{"a":1}`, `{"a":2,"b":"x"}`, `{"a":null}`, `{"o":{"p":1}}`, `{"o":{"q":2,"p":null}}`, `{"o":3}`, `{"o":null,"b":[1]}`}

	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		d := newDatedTwin(t, `{"a":0}`)

		var each [last - first]Twin
		for i := range each {
			each[i] = d.Twin
		}

		for now := int64(1001); now < last; now += 1 + random.Int64N(5) {
			patch, since, until := patches[random.IntN(len(patches))], now, int64(last)

			switch random.IntN(3) {
			case 0:
				d.patch(now, patch)
			case 1:
				since = first + random.Int64N(now-first)
				d.patch(now, patch, since)
			case 2:
				since = first + random.Int64N(now-first)
				until = since + 1 + random.Int64N(now-since)
				d.patch(now, patch, since, until)
			}

			for ms := since; ms < until; ms++ {
				if _, err := each[ms-first].Apply(&TwinChange{Body: []byte(`{"tags":` + patch + `}`)}, time.UnixMilli(now)); err != nil {
					t.Fatal(err)
				}
			}
		}

		var stored Twin
		encoded, _ := d.MarshalBinary()
		if err := stored.UnmarshalBinary(encoded); err != nil {
			t.Fatal(err)
		}

		for i := range each {
			if got, want := tagsAt(stored.PastTags(last), int64(first+i)), string(each[i].Tags.AppendDocument(nil)); got != want {
				t.Fatalf("seed %d: the tags at %d are %s, want %s", seed, first+i, got, want)
			}
		}
		if got, want := string(stored.Tags.AppendDocument(nil)), tagsAt(stored.PastTags(last), last); got != want {
			t.Fatalf("seed %d: the present tags are %s, but their period has %s", seed, got, want)
		}
	}
}

func TestATwinKeepsTheFormatOfEarlierReleasesUntilItMayHaveAHistory(t *testing.T) {
	d := newDatedTwin(t, `{"a":0}`)
	if encoded, _ := d.MarshalBinary(); encoded[0] != twinFormat {
		t.Errorf("a twin without a history has the format %d", encoded[0])
	}
}

func TestFrozenTagsOutlastALaterCorrectionOfTheirPeriod(t *testing.T) {
	d := newDatedTwin(t, `{"site":"wrong"}`)
	d.patch(2000, `{"site":"north"}`)
	d.patch(3000, `{"site":"south"}`)
	d.patch(4000, `{"site":"west"}`, 1500)

	wantTags(t, d.PastTags(5000).FrozenAt(2500), map[int64]string{1200: `{"site":"north"}`, 1500: `{"site":"west"}`})
}

func TestEachDeviceOfAnIDKeepsItsTags(t *testing.T) {
	old := newDatedTwin(t, `{"site":"north"}`)
	old.patch(2000, `{"site":"south"}`)
	remains := old.Remains(time.UnixMilli(1000), time.UnixMilli(3000))
	wantTags(t, remains.PastTags(math.MaxInt64), map[int64]string{1500: `{"site":"north"}`, 2500: `{"site":"south"}`})

	next := newDatedTwin(t, `{"site":"new"}`)
	next.Inherit(&remains, time.UnixMilli(4000))
	next.patch(5000, `{"site":"fixed"}`, 1200, 1400)

	wantTags(t, next.PastTags(3999), map[int64]string{1100: `{"site":"north"}`, 1300: `{"site":"fixed"}`, 2500: `{"site":"south"}`})
	wantTags(t, next.PastTags(4000), map[int64]string{1100: `{"site":"new"}`, 2500: `{"site":"new"}`})

	next.ForgetTagHistory(math.MaxInt64)
	if encoded, _ := next.MarshalBinary(); strings.Contains(string(encoded), "north") {
		t.Error("an erased twin still has an earlier tag")
	}
}

func TestALateErasureKeepsThePeriodsOfLaterChanges(t *testing.T) {
	d := newDatedTwin(t, `{"site":"north","tenant":"former"}`)
	d.patch(2000, `{"site":"south","tenant":"B"}`)
	d.patch(2500, `{"site":"wrong"}`, 1100, 1200)
	d.patch(4000, `{"site":"west"}`)
	remains := d.Remains(time.UnixMilli(1000), time.UnixMilli(5000))

	for _, twin := range []Twin{d.Twin, remains} {
		twin.ForgetTagHistory(3000)
		wantTags(t, twin.PastTags(math.MaxInt64), map[int64]string{
			1150: `{"site":"south","tenant":"B"}`, 3500: `{"site":"south","tenant":"B"}`, 4500: `{"site":"west","tenant":"B"}`,
		})
		for _, erased := range []string{"north", "former", "wrong"} {
			if encoded, _ := twin.MarshalBinary(); strings.Contains(string(encoded), erased) {
				t.Errorf("the twin still has the tag %s", erased)
			}
		}

		repeated := twin
		repeated.ForgetTagHistory(3000)
		if repeated.Version != twin.Version {
			t.Error("repeating the erasure changes the twin")
		}
	}
}

func TestABusyTagLosesOnlyItsOwnPeriods(t *testing.T) {
	d := newDatedTwin(t, `{"tenant":"A"}`)
	d.patch(1500, `{"tenant":"B"}`)

	long := strings.Repeat("x", 2000)
	for i := range int64(200) {
		d.patch(2000+i, fmt.Sprintf(`{"busy":"%s%d"}`, long, i))
	}
	d.patch(9000, `{"tenant":"C"}`, 1800)

	if len(d.history) > MaxTagHistory {
		t.Errorf("the history has %d bytes", len(d.history))
	}
	wantTags(t, d.PastTags(9000), map[int64]string{1200: `{"tenant":"A"}`, 1600: `{"tenant":"B"}`, 1900: `{"tenant":"C"}`}, "TENANT")
	wantTags(t, d.PastTags(9000), map[int64]string{1200: "unknown", 2001: "unknown", 2198: `{"busy":"` + long + `198"}`}, "busy")
}

func TestOnlyBackdatingFailsAtTheLimit(t *testing.T) {
	d := newDatedTwin(t, `{"a":"first"}`)
	long := strings.Repeat("x", 2000)

	var err error
	for i := int64(0); i < 100 && err == nil; i++ {
		err = d.try(5000+i, `{"a":"`+long+`"}`, 2000+i, 2001+i)
	}
	if !errors.Is(err, ErrTooLarge) {
		t.Fatalf("backdating beyond the limit gives %v", err)
	}

	for i := range int64(100) { // each patch brings a new name, and removes the previous one
		d.patch(6000+i, fmt.Sprintf(`{"a":%d,"%s%d":1,"%[2]s%[4]d":null}`, i, long[:1000], i, i-1))
	}
	if len(d.history) > MaxTagHistory {
		t.Errorf("the history has %d bytes", len(d.history))
	}
}

func TestBackdatingRefusesImpossibleDates(t *testing.T) {
	d := newDatedTwin(t, `{"a":0}`)
	for _, dates := range [][]int64{{3000}, {1500, 3000}, {1500, 1500}} {
		if err := d.try(2000, `{"a":1}`, dates...); !errors.Is(err, ErrArgument) || d.HasTagHistory() {
			t.Errorf("the dates %v give %v", dates, err)
		}
	}
}

func FuzzTagHistory(f *testing.F) {
	d := NewTwin()
	_, _ = d.Apply(&TwinChange{Body: []byte(`{"tags":{"a":{"b":1}}}`), Since: time.UnixMilli(5)}, time.UnixMilli(9))
	f.Add(d.history)

	f.Fuzz(func(t *testing.T, history string) {
		twin := NewTwin()
		twin.history = history
		if tags := twin.PastTags(7); len(tags.Periods(nil)) == 0 || len(tags.FrozenAt(7).Periods([]string{"a"})) == 0 {
			t.Error("the tags have no period")
		}
	})
}
