package node

import (
	"crypto/rand"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/catalog"
	"github.com/gemello/gemello/hub/hubtest"
)

// Nothing about provisioning is written while a node of an earlier build runs. Afterwards every node
// sees each change at once, and the changes outlive the node that owned their partition.
func TestProvisioningBeginsAfterARollingUpgrade(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	ctx, audit := t.Context(), device.Audit{}
	sealer, err := credential.NewSealer(make([]byte, credential.HubKeyBytes), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	start := func(name, dir string) *catalog.Catalog {
		n := s.Start(name, dir)
		return catalog.New(catalog.Options{Registry: n.Registry, Settings: n.SharedSettings(), Sealer: sealer})
	}
	want := func(err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Fatalf("got the error %v, want %v", err, want)
		}
	}
	// A partition refuses reads while it moves, and partitions may move to the restarted node at any time.
	answered := func(call func() (enrollment.Enrollment, error)) (err error) {
		t.Helper()
		hubtest.Eventually(t, "an answer", func() bool {
			_, err = call()
			return !errors.Is(err, device.ErrUnavailable)
		})
		return err
	}
	registered := func(id string) device.Change {
		return device.Change{Wanted: device.Identity{DeviceID: id, Auth: device.Auth{Type: device.AuthNone}, Origin: &device.Origin{RegistrationID: id}}}
	}

	hubtest.PutSetting(t, s.Log, settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)}) // as a release names a hub
	dir := t.TempDir()
	s.Announce = func(m *peers.Member) { m.Provisions = false }
	start("a", dir)
	s.Announce = nil
	hubtest.Eventually(t, "the old node's address", func() bool { return len(s.Nodes["a"].SharedSettings().AdvertisedProcesses(time.Now())) == 1 })
	b := start("b", t.TempDir())
	s.Put(s.Nodes["b"], "plain")
	want(s.Nodes["b"].FollowUpgrade(ctx), nil)
	for _, group := range []bool{false, true} {
		_, err = b.Put(ctx, enrollment.Enrollment{ID: "early", Group: group}, "", audit)
		want(err, enrollment.ErrClusterNotReady)
	}
	want(b.SetIDScope(ctx, "0ne1", audit), enrollment.ErrClusterNotReady)
	_, err = s.Nodes["b"].PutIdentity(ctx, registered("early"))
	want(err, enrollment.ErrClusterNotReady)

	s.Stop("a")
	a := start("a", dir)
	hubtest.Eventually(t, "the end of the upgrade", func() bool { return a.Ready() && b.Ready() })
	if a.IDScope() != b.IDScope() {
		t.Errorf("the nodes have the scopes %q and %q", a.IDScope(), b.IDScope())
	}
	_, err = a.Put(ctx, enrollment.Enrollment{ID: "g", Group: true}, "", audit)
	want(err, nil)
	_, err = b.Group(ctx, "G")
	want(err, nil)
	const count = 8
	for i := range count {
		id := fmt.Sprint("r", i)
		want(answered(func() (enrollment.Enrollment, error) { return a.Enrollment(ctx, id) }), enrollment.ErrNotFound)
		made, err := a.Put(ctx, enrollment.Enrollment{ID: id}, "", audit)
		want(err, nil)
		_, err = a.Put(ctx, made, "", audit)
		want(err, enrollment.ErrExists)
		want(answered(func() (enrollment.Enrollment, error) { return b.Put(ctx, made, made.ETag, audit) }), nil)
		want(a.DeleteRegistration(ctx, id, "", audit), enrollment.ErrNoRegistration)
		_, err = a.PutRegistration(ctx, enrollment.Registration{ID: id, Group: "g"}, "", audit)
		want(err, nil)
		if entry, err := s.Nodes["a"].PutIdentity(ctx, registered(id)); err != nil || entry.Identity.Origin == nil {
			t.Fatalf("created %+v, %v", entry.Identity, err)
		}
	}

	s.Stop("b") // it has had all partitions since the other node stopped
	hubtest.Eventually(t, "everything on the remaining node", func() bool {
		enrollments, _ := a.Enrollments(ctx, "", 100)
		registrations, _ := a.Registrations(ctx, "g", "", 100)
		return len(enrollments) == count && len(registrations) == count
	})
}
