package protect

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

var protected = Tags{{"site"}, {"place", "city"}}

// check returns a function that checks the result of Changed or Patched against a group with some tags.
func check(read Tags) func(Tags, error) error {
	return func(changed Tags, err error) error {
		return errors.Join(err, (&Change{Tags: changed}).CheckReader(Reader{Tags: read, Rights: true}))
	}
}

func TestAListOfWritableTagsAllowsNoOtherTag(t *testing.T) {
	for tags, want := range map[string]bool{
		`{}`: false, `{"note":null}`: false, `{"note":{"a":[1]}}`: false, `{"place":{"room":1}}`: false, `{"place":{"room":null}}`: false,
		`null`: true, `{"Note":1}`: true, `{"notes":1}`: true, `{"place":null}`: true, `{"place":{"room":1,"city": null }}`: true,
	} {
		changed, err := Patched([]byte(`{"tags":` + tags + `}`))
		c := Change{Tags: changed, Writable: []string{"note", "tags.place.room"}}
		if refused := c.CheckListed(); err != nil || (refused != nil) != want {
			t.Errorf("%s: %v, %v", tags, err, refused)
		}
	}
}

func TestAChangeMustLeaveProtectedTagsAlone(t *testing.T) {
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: []byte(`{"tags":{"site":"milan","place":{"city":"x","floor":1}}}`)}, time.Time{}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		tags                      string
		patch, replace, anyDevice bool // whether the change is refused
	}{
		{`{"color":"red"}`, false, true, false},
		{`{"place":{"floor":2}}`, false, true, false},
		{`{"place":{"floor":null}}`, false, true, false},
		{`{"site":"milan","place":{"city":"x"}}`, false, false, true},
		{`{"site":"rome"}`, true, true, true},
		{`{"s\u0069te":"rome"}`, true, true, true},
		{`{"SITE":"milan"}`, true, true, true},
		{`{"Place":{"City":"x"}}`, true, true, true},
		{`{"site":null}`, true, true, true},
		{`{"site":{}}`, true, true, true},
		{`{"place":null}`, true, true, true},
		{`{"place":[1]}`, true, true, true},
		{`null`, true, true, true},
	} {
		body := []byte(`{"tags":` + c.tags + `}`)
		for how, r := range map[string]struct {
			err  error
			want bool
		}{
			"patch":      {check(protected)(Changed(&twin, &device.TwinChange{Body: body})), c.patch},
			"replace":    {check(protected)(Changed(&twin, &device.TwinChange{Body: body, Replace: true})), c.replace},
			"any device": {check(protected)(Patched(body)), c.anyDevice},
		} {
			if errors.Is(r.err, ErrRefused) != r.want || !r.want && r.err != nil {
				t.Errorf("%s, %s: %v, want refused = %t", c.tags, how, r.err, r.want)
			}
		}
	}
}

func TestAnEmptyPathProtectsAllTags(t *testing.T) {
	for body, want := range map[string]bool{
		`{"tags":{"a":1}}`: true, `{"tags":{"a":null}}`: true, `{"tags":null}`: true, `{"properties":{"desired":{"a":1}}}`: false,
	} {
		if err := check(Tags{{}})(Patched([]byte(body))); errors.Is(err, ErrRefused) != want {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestOverlapping(t *testing.T) {
	for want, path := range map[string][]string{"[[site] [place city]]": {}, "[[place city]]": {"Place"}, "[[site]]": {"site", "a"}, "[]": {"place", "floor"}} {
		if got := fmt.Sprint(protected.Overlapping(path)); got != want {
			t.Errorf("%v overlaps %s, want %s", path, got, want)
		}
	}
}

func TestSystemModulesAreRefused(t *testing.T) {
	for id, want := range map[string]bool{"$edgeAgent": true, "$EDGEHUB": true, "sensor": false, "": false} {
		if err := CheckModule(id); errors.Is(err, ErrRefused) != want {
			t.Errorf("%q: %v", id, err)
		}
	}
}
