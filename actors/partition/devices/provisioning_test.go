package devices

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// provision applies an enrollment or registration record. A nil object deletes.
func (f *fleet) provision(kind, id, ifMatch string, object interface{ Encode() ([]byte, error) }) partition.Reply {
	f.t.Helper()
	action, body := enrollment.ActionDelete, []byte(nil)
	if object != nil {
		var err error
		if body, err = object.Encode(); err != nil {
			f.t.Fatal(err)
		}
		action = enrollment.ActionChange
	}
	var headers []string
	for _, h := range ProvisioningHeaders(id, action, ifMatch, device.Audit{}) {
		headers = append(headers, h.Key, string(h.Value))
	}
	return f.apply(kind, "/"+kind+"s/"+id+"/0", string(body), headers...)
}

// registrationModel is what a core should hold: the registrations by key.
type registrationModel map[string]enrollment.Registration

// step applies a random record to the core and to the model.
func (m registrationModel) step(t *testing.T, f *fleet, r *rand.Rand, etags map[string]bool) {
	id := fmt.Sprint([]string{"r", "R"}[r.IntN(2)], r.IntN(12))
	old, exists := m[enrollment.Key(id)]
	ifMatch := []string{"", "*", old.ETag, "stale"}[r.IntN(4)]
	if r.IntN(4) == 0 {
		switch reply := f.provision(enrollment.KindRegistration, id, ifMatch, nil); {
		case !exists:
			wantErr(t, reply, enrollment.ErrNoRegistration)
		case ifMatch == "stale":
			wantErr(t, reply, device.ErrPrecondition)
		default:
			wantErr(t, reply, nil)
			delete(m, enrollment.Key(id))
		}
		return
	}
	reply := f.provision(enrollment.KindRegistration, id, ifMatch, &enrollment.Registration{ID: id, Group: []string{"", "g", "G", "g-2"}[r.IntN(4)]})
	if ifMatch == "stale" || exists == (ifMatch == "") {
		wantErr(t, reply, device.ErrPrecondition)
		return
	}
	next, err := enrollment.DecodeRegistration(reply.Stored)
	if err != nil || etags[next.ETag] || !next.Updated.After(old.Updated) || exists && !next.Created.Equal(old.Created) {
		t.Fatalf("%+v became %+v: %v, %v", old, next, reply.Err, err)
	}
	m[enrollment.Key(id)], etags[next.ETag] = next, true
}

// compare pages through the registrations of each group and through all registrations.
func (m registrationModel) compare(t *testing.T, core *Core, limit int) {
	t.Helper()
	for _, group := range []string{"", "G", "g-2", "other"} {
		var got, want []string
		for _, key := range slices.Sorted(maps.Keys(m)) {
			if group == "" || strings.EqualFold(m[key].Group, group) {
				want = append(want, key+" "+m[key].ETag)
			}
		}
		for after, more := "", true; more; {
			page, err := core.Registrations(group, after, limit)
			if err != nil || len(page.Items) > limit {
				t.Fatalf("%d items, %v", len(page.Items), err)
			}
			for _, item := range page.Items {
				r, err := enrollment.DecodeRegistration(item.Stored)
				if err != nil {
					t.Fatal(err)
				}
				got, after = append(got, item.Key+" "+r.ETag), item.Key
			}
			more = page.More
		}
		if !slices.Equal(got, want) {
			t.Fatalf("group %q has %q, want %q", group, got, want)
		}
	}
}

func TestRegistrationsFollowTheirEtagsThroughRestartsAndTheLossOfTheStore(t *testing.T) {
	for seed := range uint64(3) {
		r, f, model, etags := rand.New(rand.NewPCG(seed, 36)), newFleet(t), registrationModel{}, map[string]bool{}
		saved := 0
		for range 150 {
			model.step(t, f, r, etags)
			switch r.IntN(15) {
			case 0:
				f.flush()
				saved = len(f.log)
			case 1: // a restart replays the records since the last save
				f.commit()
				f.open(int64(saved))
				f.replay(f.log[saved:])
			case 2:
				f.commit()
				f.store, saved = partitiontest.Memory{}, len(f.log)
				f.open(int64(saved))
				f.restore(f.state)
				f.flush()
			}
			model.compare(t, f.core, 1+r.IntN(5))
		}
	}
}

func TestAnEnrollmentIsNotTakenForTheDeviceOfTheSameID(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	f.startHistory()
	f.commit()
	f.core.Watch(0)
	before := f.all()
	e := &enrollment.Enrollment{ID: "D1"}
	wantErr(t, f.provision(enrollment.KindEnrollment, "d1", "*", e), enrollment.ErrNotFound)
	wantErr(t, f.provision(enrollment.KindEnrollment, "d1", "", e), nil)
	wantErr(t, f.provision(enrollment.KindEnrollment, "D1", "", e), enrollment.ErrExists)
	wantErr(t, f.provision(enrollment.KindEnrollment, "d1", "stale", nil), device.ErrPrecondition)
	wantErr(t, f.provision(enrollment.KindRegistration, "d1", "", &enrollment.Registration{ID: "d1", Group: "g"}), nil)
	effects := f.take()
	var written []string
	for i := range effects.Len() {
		written = append(written, effects.Output(i).Topic+" "+string(effects.Output(i).Key))
	}
	if want := []string{"state /Ed1", "state /Gg/d1", "state /Rd1"}; !slices.Equal(written, want) {
		t.Errorf("wrote %q, want %q", written, want)
	}
	f.core.Changes(func(c Change) { t.Errorf("a watcher sees a change of %q", c.Key) })
	if len(effects.Notices) > 0 || f.all() != before || ReachOf(&f.log[len(f.log)-1]) != ReachNone {
		t.Errorf("the device is affected: notices %v, state %s", effects.Notices, f.all())
	}
	wantErr(t, f.apply(device.KindDelete, "d1", ""), nil)
	if stored, err := f.core.Enrollment("D1"); err != nil || stored == nil {
		t.Errorf("the enrollment is gone with the device: %v", err)
	}
}

func TestAMalformedEnrollmentLeavesNoSecretInTheDeadLetters(t *testing.T) {
	f := newFleet(t)
	wantErr(t, f.provision(enrollment.KindEnrollment, "a", "", &enrollment.Enrollment{ID: "b", DeviceID: "secret"}), device.ErrArgument)
	wantErr(t, f.apply(enrollment.KindRegistration, "/x", `{"id":"secret"`, enrollment.HeaderID, "a"), device.ErrCorrupt)
	lines := f.commit()
	if all := strings.Join(lines, "\n"); len(lines) != 2 || len(f.state) > 0 || strings.Contains(all, "secret") || strings.Contains(all, "c2VjcmV0") {
		t.Errorf("wrote\n%s", all)
	}
}

func TestLargeEnrollmentsAreSavedEarlyAndListedInShortPages(t *testing.T) {
	const count, size = 24, 32 << 10
	f := newFleet(t)
	information := json.RawMessage(`"` + strings.Repeat("x", size) + `"`)
	for i := range count {
		id := fmt.Sprint("e", i)
		wantErr(t, f.provision(enrollment.KindEnrollment, id, "", &enrollment.Enrollment{ID: id, Information: information}), nil)
	}
	if got := f.core.Unsaved(); got < count*size/valueBytesPerRecord {
		t.Errorf("%d unsaved bytes count as only %d records", count*size, got)
	}
	f.flush()
	if f.core.Unsaved() != 0 || len(f.core.values.changed) != 0 {
		t.Errorf("after a save, %d enrollments are still in memory", len(f.core.values.changed))
	}
	if page, err := f.core.Enrollments("", 1000); err != nil || !page.More || len(page.Items) != storedPageBytes/size {
		t.Errorf("a page of %d enrollments, more: %v, %v", len(page.Items), page.More, err)
	}
}

func changeWithTwin(t *testing.T, id, ifMatch, twin string) string {
	c := device.Change{IfMatch: ifMatch, Twin: []byte(twin), Wanted: device.Identity{
		DeviceID: id, Auth: device.Auth{Type: device.AuthNone}, Origin: &device.Origin{RegistrationID: "r1"},
	}}
	b, err := c.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestADeviceNeverExistsWithoutItsInitialTwin(t *testing.T) {
	const twin = `{"tags":{"site":"a"},"properties":{"desired":{"rate":1,"own":true}}}`
	f := newFleet(t)
	f.startHistory()
	f.commit()
	wantErr(t, f.apply(device.KindIdentity, "d1", changeWithTwin(t, "d1", "", `{"tags":{"a.b":1}}`)), device.ErrArgument)
	if lines := f.commit(); len(lines) > 0 || f.core.Statistics().Total != 0 {
		t.Fatalf("an invalid twin has effects: %q", lines)
	}

	wantErr(t, f.apply(device.KindIdentity, "d1", changeWithTwin(t, "d1", "", twin)), nil)
	var versions []string
	f.eachHistoryRecord(func(_ string, r twinhistory.Record) { versions = append(versions, string(r.Twin)) })
	if !slices.Equal(versions, []string{f.binaryTwins()["d1"]}) || !strings.Contains(string(f.twins["d1"]), `"site":"a"`) {
		t.Errorf("the history has %q, and the twins topic has %s", versions, f.twins["d1"])
	}
	before := f.binaryTwins()["d1"]
	wantErr(t, f.apply(device.KindIdentity, "d1", changeWithTwin(t, "d1", "*", `{"tags":{"site":"late"}}`)), nil)
	if f.commit(); f.binaryTwins()["d1"] != before {
		t.Errorf("an update has changed the twin to %s", f.twins["d1"])
	}

	// A configuration sees the initial tags, and overrides the initial desired properties.
	f.configuration("c", 1, 1, "tags.site = 'a'", `{"deviceContent":{"properties.desired.rate":2}}`)
	f.commit()
	reply := f.apply(device.KindIdentity, "d2", changeWithTwin(t, "d2", "", twin))
	f.wantEvents(`deviceLifecycleEvents deviceLifecycleNotification createDeviceIdentity d2 {"deviceId":"d2","etag":"AAAAAAAAAAI=","version":3,"tags":{"site":"a"}`,
		`twinChangeEvents twinChangeNotification updateTwin d2 {"version":3,"tags":{"site":"a"},"properties":{"desired":{`,
		`twinChangeEvents twinChangeNotification updateTwin d2 {"version":4,"properties":{"desired":{"rate":2`)
	if view := string(reply.Document.AppendServiceView(nil)); !strings.Contains(view, `"rate":2`) || !strings.Contains(view, `"own":true`) {
		t.Errorf("twin %s", view)
	}
}

func TestTheOriginOfADeviceSurvivesABackup(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindIdentity, "d1", changeWithTwin(t, "d1", "", ""))
	f.commit()
	state, _, _, err := Restored("d1", f.state["d1"], 1<<50, &RestoredWork{})
	if err != nil {
		t.Fatal(err)
	}
	if d, err := decodeState(state); err != nil || d.Identity.Origin == nil || d.Identity.Origin.RegistrationID != "r1" {
		t.Errorf("restored as %+v, %v", d, err)
	}
}

// BenchmarkListUnsavedEnrollments reads one page right after an import. The cost must not grow with
// the number of enrollments that wait for a save.
func BenchmarkListUnsavedEnrollments(b *testing.B) {
	f := newFleet(b)
	for i := range 30_000 {
		f.core.values.put(fmt.Sprint(nameEnrollment, "e", i), []byte("{}"))
	}
	for b.Loop() {
		if page, err := f.core.Enrollments("e1", 100); err != nil || len(page.Items) != 100 {
			b.Fatal(len(page.Items), err)
		}
	}
}
