package devices

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// certify applies a change of a device's certificates. An issue gets a new certificate.
func (f *fleet) certify(id string, c device.CertificateChange) partition.Reply {
	f.t.Helper()
	if c.Action == device.CertificateIssue {
		c.Generation = "none"
		if doc, _ := f.core.Get(device.Ref{Device: id}); doc != nil {
			c.Generation = doc.Identity.GenerationID
		}
		c.New.Thumbprint, c.New.Serial = fmt.Sprintf("%064X", len(f.log)), fmt.Sprintf("%04X", len(f.log))
	}
	body, err := c.Encode()
	if err != nil {
		f.t.Fatal(err)
	}
	return f.apply(device.KindCertificate, id, string(body))
}

// issueFor asks for a certificate of the CA c1 that expires some time after the first record.
func issueFor(d time.Duration) device.CertificateChange {
	return device.CertificateChange{Action: device.CertificateIssue, New: device.Certificate{CA: "c1", NotAfter: partitiontest.Base.Time().Add(d)}}
}

func (f *fleet) update(c device.Change) partition.Reply {
	f.t.Helper()
	body, err := c.AppendBinary(nil)
	if err != nil {
		f.t.Fatal(err)
	}
	return f.apply(device.KindIdentity, c.Wanted.DeviceID, string(body))
}

// randomCertificateRecord applies a record that may change the certificates of one of a few devices.
func (f *fleet) randomCertificateRecord(r *rand.Rand) {
	id := fmt.Sprint("d", r.IntN(5))
	doc, _ := f.core.Get(device.Ref{Device: id})
	if doc == nil {
		f.apply(device.KindIdentity, id, change(f.t, id, "", 0))
		return
	}
	c := issueFor(time.Duration(r.IntN(8)) * 20 * time.Minute)
	switch r.IntN(14) {
	case 0:
		f.apply(device.KindDelete, id, "")
	case 1:
		f.apply(device.KindIdentity, id, change(f.t, id, "*", 0))
	case 2, 3:
		wanted := doc.Identity
		wanted.Status ^= 1
		f.update(device.Change{Wanted: wanted, IfMatch: "*"})
	case 4:
		f.certify(id, device.CertificateChange{Action: device.CertificateRevoke})
	case 5, 6:
		f.certify(id, device.CertificateChange{Action: device.CertificateLift})
	case 7, 8:
		if s := doc.Identity.Issued; s != nil {
			c.Presented = s.Pending.Thumbprint
		}
		fallthrough
	default:
		c.New.CA, c.Via = fmt.Sprint("c", r.IntN(2)), []string{device.ViaAdmin, device.ViaEST}[r.IntN(2)]
		f.certify(id, c)
	}
}

// holders pages through the answer to a query.
func (f *fleet) holders(q device.CertificateQuery) (ids []string) {
	for q.Limit = 2; ; {
		page, err := f.core.Certificates(q)
		if err != nil {
			f.t.Fatal(err)
		}
		for _, h := range page {
			ids, q.After = append(ids, h.DeviceID), h.Cursor
		}
		if len(page) < q.Limit {
			return ids
		}
	}
}

// checkCertificates compares the list and the counts with what a scan of the devices finds.
func (f *fleet) checkCertificates(before time.Time) {
	f.t.Helper()
	all, err := f.core.List("", 100)
	if err != nil {
		f.t.Fatal(err)
	}
	slices.SortStableFunc(all, func(a, b Device) int {
		return a.Identity.Issued.InUse().NotAfter.Compare(b.Identity.Issued.InUse().NotAfter)
	})
	got, err := f.core.CertificateCounts([]time.Time{before})
	want := device.CertificateCounts{CAs: map[string]device.CACounts{}, Revoked: int64(len(f.holders(device.CertificateQuery{Revoked: true})))}
	var expiring []string
	for _, d := range all {
		for i, c := range d.Identity.Issued.Certificates() {
			one := device.CACounts{Devices: int64(1 - i), Pending: int64(i), Before: []int64{0}, Last: got.CAs[c.CA].Last}
			if i == 0 && c.NotAfter.Before(before) {
				expiring, one.Before[0] = append(expiring, d.Identity.DeviceID), int64(device.Disabled-d.Identity.Status)
			}
			if want.Add(c.CA, one); c.NotAfter.After(one.Last) {
				f.t.Fatalf("a certificate expires at %v, after the last one at %v", c.NotAfter, one.Last)
			}
		}
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		f.t.Fatalf("the counts are %+v, %v; want %+v", got, err, want)
	}
	if listed := f.holders(device.CertificateQuery{Before: before}); !slices.Equal(listed, expiring) {
		f.t.Fatalf("%q expire, want %q", listed, expiring)
	}
}

func TestCertificatesSurviveRestartsAndTheLossOfTheStore(t *testing.T) {
	r, f, saved := rand.New(rand.NewPCG(1, 54)), newFleet(t), 0
	for range 300 {
		f.randomCertificateRecord(r)
		switch r.IntN(20) {
		case 0:
			f.flush()
			saved = len(f.log)
		case 1:
			f.commit()
			f.open(int64(saved))
			f.replay(f.log[saved:])
		case 2:
			f.commit()
			f.store, saved = partitiontest.Memory{}, len(f.log)
			f.open(int64(saved))
			f.checkCertificates(partitiontest.Base.Time()) // what this caches must not outlive the restore
			f.restore(f.state)
			f.flush()
		}
		f.checkCertificates(partitiontest.Base.Time().Add(time.Duration(r.IntN(16)) * 10 * time.Minute))
	}
	undisturbed := newFleet(t)
	for _, record := range f.log {
		undisturbed.feed(record)
	}
	f.commit()
	if undisturbed.commit(); !reflect.DeepEqual(f.state, undisturbed.state) {
		t.Errorf("the state is %q, want %q", f.state, undisturbed.state)
	}
}

// revoked returns the device IDs and reason codes of the revocation list.
func (f *fleet) revoked() (text string) {
	page, err := f.core.Revocations("", 100)
	if err != nil {
		f.t.Fatal(err)
	}
	for _, item := range page.Items {
		list, err := device.DecodeRevocations(item.Key, item.Stored)
		if err != nil {
			f.t.Fatal(err)
		}
		for _, e := range list.Entries {
			text += fmt.Sprintf("%s:%d ", item.Key, e.Reason)
		}
	}
	return text
}

func TestABlockOutlivesItsDevice(t *testing.T) {
	register := device.Change{Wanted: device.Identity{DeviceID: "d1", Auth: device.Auth{Type: device.AuthCA}, Origin: &device.Origin{RegistrationID: "d1"}}}
	blocked := func() *fleet {
		f := newFleet(t)
		wantErr(t, f.update(register), nil)
		wantErr(t, f.certify("d1", issueFor(time.Hour)), nil)
		wantErr(t, f.certify("d1", device.CertificateChange{Action: device.CertificateRevoke}), nil)
		wantErr(t, f.apply(device.KindDelete, "d1", ""), nil)
		wantErr(t, f.update(register), device.ErrRevoked)
		return f
	}
	f := blocked()
	if page, err := f.core.Certificates(device.CertificateQuery{Revoked: true, Limit: 5}); err != nil || len(page) != 1 || !page[0].Deleted || !page[0].Issued.IsRevoked() {
		t.Errorf("the revoked devices are %+v, %v", page, err)
	}
	wantErr(t, f.certify("d1", device.CertificateChange{Action: device.CertificateLift}), nil)
	wantErr(t, f.certify("d1", device.CertificateChange{Action: device.CertificateLift}), device.ErrNotFound)
	if r := f.update(register); r.Err != nil || r.Document.Identity.Issued != nil || f.revoked() != "d1:9 " {
		t.Errorf("after the lift: %+v, and the list has %q", r, f.revoked())
	}

	f = blocked()
	wantErr(t, f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0)), nil)
	byAdmin := issueFor(time.Hour)
	byAdmin.Via = device.ViaAdmin
	wantErr(t, f.certify("d1", issueFor(time.Hour)), device.ErrRevoked)
	wantErr(t, f.certify("d1", byAdmin), nil)
	wantErr(t, f.certify("d1", issueFor(time.Hour)), nil)
}

func TestOutdatedRevocationsAreForgotten(t *testing.T) {
	f := newFleet(t)
	for id, lifetime := range map[string]time.Duration{"old": time.Minute - device.RenewalGrace, "new": time.Hour} {
		f.apply(device.KindIdentity, id, change(t, id, "", 0))
		wantErr(t, f.certify(id, issueFor(lifetime)), nil)
		f.apply(device.KindDelete, id, "")
	}
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	if got := f.revoked(); got != "new:5 old:5 " {
		t.Errorf("the list has %q", got)
	}
	for range 60 { // each record takes a second
		f.apply(device.KindSetting, "/s", "")
	}
	f.certify("d1", issueFor(time.Hour))
	f.commit()
	if keys := strings.Join(slices.Collect(maps.Keys(f.state)), " "); f.revoked() != "new:5 " || strings.Contains(keys, "old") {
		t.Errorf("the list has %q, and the state has %q", f.revoked(), keys)
	}
}

func TestARenewalIsQuietAndQueriesSeeIt(t *testing.T) {
	f := newFleet(t)
	created := f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0)).Document
	f.module(device.KindIdentity, "d1", "m", moduleChange(t, "d1", "m", ""))
	f.take()
	matches := func(doc *device.Document, condition string) bool {
		q, err := query.Parse("SELECT * FROM devices WHERE " + condition)
		if err != nil {
			t.Fatal(err)
		}
		return q.Match(&query.Twin{Document: doc})
	}
	doc := f.certify("d1", issueFor(time.Hour)).Document
	if e := f.take(); len(e.Notices) != 1 || strings.Contains(strings.Join(partitiontest.Lines(e), "\n"), "opType") || doc.Twin.Version != created.Twin.Version {
		t.Errorf("an issue causes %+v and %q", e.Notices, partitiontest.Lines(e))
	}
	expiring := func(d time.Duration) string {
		return "certificate.notAfter < '" + partitiontest.Base.Time().Add(d).UTC().Format(time.RFC3339) + "'"
	}
	if !matches(doc, expiring(2*time.Hour)) || matches(doc, expiring(time.Hour)) || matches(created, expiring(2*time.Hour)) {
		t.Error("a query does not find exactly the certificate that expires")
	}
	doc = f.certify("d1", device.CertificateChange{Action: device.CertificateRevoke}).Document
	if e := f.take(); len(e.Notices) != 2 || !matches(doc, "certificate.state = 'revoked'") {
		t.Errorf("a revocation causes %+v and leaves %s", e.Notices, doc.AppendServiceView(nil))
	}
}

func TestStoredFormOfTheCertificateIndexes(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	c := issueFor(0)
	c.New.NotAfter = time.Unix(0x100000000, 0)
	c.Presented = f.certify("d1", c).Document.Identity.Issued.Pending.Thumbprint
	f.certify("d1", c)
	f.commit()
	if got := string(f.state["/I0100000000/d1"]) + string(f.state["/N0100000000/d1"]); got != "\x01\x00c1\x01\x00c1" {
		t.Errorf("the index by expiry has %q", got)
	}
	f.certify("d1", device.CertificateChange{Action: device.CertificateRevoke})
	f.core.setBlocked("d2", time.UnixMilli(64))
	f.commit()
	if got := string(f.state["/J0100278d00/d1"]) + string(f.state["/Kd2"]); got != "\x01\x01\x80\x01" {
		t.Errorf("the end of the revocations and the block are %q", got)
	}
}
