package catalog_test

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/catalog"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

// fixture is a catalog on a node that all cases share. Each case has its own IDs.
type fixture struct {
	*catalog.Catalog
	*testing.T
	node *hubtest.Node
}

func TestCatalog(t *testing.T) {
	node := hubtest.StartNode(t)
	c := catalog.New(catalog.Options{Registry: node.Registry, Settings: node.SharedSettings(), Sealer: node.Sealer})
	hubtest.Eventually(t, "an answer from every partition", func() bool {
		_, err := c.Enrollments(t.Context(), "", 1)
		return err == nil
	})
	for _, test := range []struct {
		name string
		run  func(fixture)
	}{
		{"the ID scope exists from the start and can be set", idScope},
		{"enrollments follow their etags", func(f fixture) { etags(f, false) }},
		{"groups follow their etags", func(f fixture) { etags(f, true) }},
		{"concurrent updates never bring back a replaced key", concurrentUpdates},
		{"the hidden key belongs to one TPM", tpmKeys},
		{"a CA belongs to one group", certificates},
		{"lists are merged over partitions", lists},
		{"the list of groups is reused until a group changes", knownGroups},
		{"the number of groups is limited", groupLimit},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(fixture{c, t, node}) })
	}
}

func (f fixture) put(e enrollment.Enrollment, ifMatch string) enrollment.Enrollment {
	f.Helper()
	stored, err := f.Put(f.Context(), e, ifMatch, hubtest.Audit)
	f.want(err, nil)
	return stored
}

func (f fixture) refuses(e enrollment.Enrollment, ifMatch string, want error) {
	f.Helper()
	_, err := f.Put(f.Context(), e, ifMatch, hubtest.Audit)
	f.want(err, want)
}

func (f fixture) want(err, want error) {
	f.Helper()
	if !errors.Is(err, want) {
		f.Fatalf("got the error %v, want %v", err, want)
	}
}

func idScope(f fixture) {
	if !regexp.MustCompile(`^0ne[0-9A-F]{8}$`).MatchString(f.IDScope()) {
		f.Errorf("a new hub has the scope %q", f.IDScope())
	}
	f.want(f.SetIDScope(f.Context(), "0ne00Ab12", hubtest.Audit), nil)
	f.want(f.SetIDScope(f.Context(), "devices", hubtest.Audit), device.ErrArgument)
	if f.IDScope() != "0ne00Ab12" {
		f.Errorf("the scope is %q", f.IDScope())
	}
}

func etags(f fixture, group bool) {
	get, remove, exists, notFound := f.Enrollment, f.DeleteEnrollment, enrollment.ErrExists, enrollment.ErrNotFound
	if group {
		get, remove, exists, notFound = f.Group, f.DeleteGroup, enrollment.ErrGroupExists, enrollment.ErrGroupNotFound
	}
	update := enrollment.Enrollment{ID: "PUMP", Group: group, Disabled: true}
	f.refuses(update, "*", notFound)
	f.refuses(enrollment.Enrollment{ID: "a/b", Group: group}, "", enrollment.ErrID)
	f.refuses(enrollment.Enrollment{ID: "Pump", Group: group, Allocation: enrollment.Static}, "", device.ErrArgument)
	first := f.put(enrollment.Enrollment{ID: "Pump", Group: group}, "")
	keys, err := f.node.Sealer.OpenEnrollment(&first)
	if err != nil || keys.Secondary.IsZero() || keys.Primary.Reveal() == keys.Secondary.Reveal() || first.Created.IsZero() || first.Reprovision != enrollment.Migrate {
		f.Fatalf("created %+v, %v", first, err)
	}
	f.refuses(update, "", exists)
	second := f.put(update, first.ETag)
	f.refuses(update, first.ETag, device.ErrPrecondition)
	got, err := get(f.Context(), "pump")
	if err != nil || got.ID != "Pump" || !got.Disabled || got.ETag != second.ETag || !got.Created.Equal(first.Created) || !bytes.Equal(got.Primary, first.Primary) {
		f.Errorf("%+v became %+v, %v", first, got, err)
	}
	f.want(remove(f.Context(), "pump", first.ETag, hubtest.Audit), device.ErrPrecondition)
	f.want(remove(f.Context(), "pump", second.ETag, hubtest.Audit), nil)
	f.want(remove(f.Context(), "pump", "", hubtest.Audit), notFound)
	_, err = get(f.Context(), "Pump")
	f.want(err, notFound)
	if again := f.put(update, ""); again.ETag == first.ETag || again.ETag == second.ETag || bytes.Equal(again.Primary, first.Primary) {
		f.Errorf("the enrollment came back as %+v", again)
	}
}

func concurrentUpdates(f fixture) {
	f.put(enrollment.Enrollment{ID: "busy"}, "")
	rotated := enrollment.Enrollment{ID: "busy"}
	f.want(f.node.Sealer.SealEnrollment(&rotated, hubtest.Keys(f.T)), nil)
	var all sync.WaitGroup
	for i := range 6 {
		all.Go(func() {
			e := enrollment.Enrollment{ID: "busy", Edge: true}
			if i == 3 {
				e = rotated
			}
			if _, err := f.Put(f.Context(), e, "*", hubtest.Audit); err != nil {
				f.Error(err)
			}
		})
	}
	all.Wait()
	if got, err := f.Enrollment(f.Context(), "busy"); err != nil || !bytes.Equal(got.Primary, rotated.Primary) {
		f.Errorf("the new key was lost: %v", err)
	}
}

func tpmKeys(f fixture) {
	first := f.put(enrollment.Enrollment{ID: "tpm", Attestation: enrollment.TPM, EndorsementKey: []byte{1}}, "")
	if same := f.put(enrollment.Enrollment{ID: "tpm", Disabled: true}, "*"); len(first.Primary) == 0 || !bytes.Equal(same.Primary, first.Primary) {
		f.Error("the key has changed although the TPM has not")
	}
	update := first // includes the stored key
	update.EndorsementKey = []byte{2}
	second := f.put(update, "*")
	symmetric := f.put(enrollment.Enrollment{ID: "tpm", Attestation: enrollment.SymmetricKey}, "*")
	if bytes.Equal(second.Primary, first.Primary) || bytes.Equal(symmetric.Primary, second.Primary) {
		f.Error("the key of a TPM was passed on")
	}
}

func certificates(f fixture) {
	ca := (*pkitest.Signer)(nil).Sign(f.T, "factory", true).Cert.Raw
	group := func(id string, c enrollment.Certificate) enrollment.Enrollment {
		return enrollment.Enrollment{ID: id, Group: true, Attestation: enrollment.X509, SecondaryCertificate: &c}
	}
	f.refuses(group("ca-1", enrollment.Certificate{DER: []byte("junk")}), "", device.ErrArgument)
	described := *f.put(group("ca-1", enrollment.Certificate{DER: ca, Subject: "claimed"}), "").SecondaryCertificate
	if described.Subject != "CN=factory" {
		f.Errorf("described as %+v", described)
	}
	thumbprint := enrollment.Certificate{SHA1: strings.ToLower(described.SHA1)}
	if got := f.put(group("CA-1", thumbprint), "*"); !bytes.Equal(got.SecondaryCertificate.DER, ca) {
		f.Error("an update with the thumbprint has lost the certificate")
	}
	f.refuses(group("ca-2", thumbprint), "", device.ErrArgument)
	f.refuses(group("ca-2", enrollment.Certificate{DER: ca}), "", enrollment.ErrCertificateInUse)
	f.want(f.DeleteGroup(f.Context(), "ca-1", "*", hubtest.Audit), nil)
	f.put(group("ca-2", enrollment.Certificate{DER: ca}), "")
}

func lists(f fixture) {
	var ids, odd []string
	var all sync.WaitGroup
	for i := range 60 {
		id, group := fmt.Sprintf("%c-%02d", "zZ"[i%3%2], i), ""
		if ids = append(ids, id); i%2 == 1 {
			odd, group = append(odd, id), "Odd"
		}
		all.Go(func() {
			_, err := f.Put(f.Context(), enrollment.Enrollment{ID: id}, "", hubtest.Audit)
			_, err2 := f.PutRegistration(f.Context(), enrollment.Registration{ID: id, Group: group, Status: enrollment.Assigned}, "", hubtest.Audit)
			if err := errors.Join(err, err2); err != nil {
				f.Error(err)
			}
		})
	}
	all.Wait()
	enrollments, err := f.Enrollments(f.Context(), "Z-09", 45)
	if err != nil || !slices.EqualFunc(enrollments, ids[10:55], func(e enrollment.Enrollment, id string) bool { return e.ID == id }) {
		f.Errorf("enrollments %+v, %v", enrollments, err)
	}
	for group, want := range map[string][]string{"": ids[4:], "odd": odd[2:], "even": nil} {
		list, err := f.Registrations(f.Context(), group, "z-03", 100)
		if err != nil || !slices.EqualFunc(list, want, func(r enrollment.Registration, id string) bool { return r.ID == id }) {
			f.Errorf("registrations of %q: %+v, %v", group, list, err)
		}
	}
	f.want(f.DeleteRegistration(f.Context(), "Z-00", "", hubtest.Audit), nil)
	_, err = f.Registration(f.Context(), "z-00")
	f.want(err, enrollment.ErrNoRegistration)
}

func knownGroups(f fixture) {
	f.put(enrollment.Enrollment{ID: "known", Group: true}, "")
	list := func() *enrollment.Enrollment {
		groups, err := f.KnownGroups()
		f.want(err, nil)
		return &groups[0]
	}
	first := list()
	f.want(f.SetIDScope(f.Context(), "0ne1", hubtest.Audit), nil)
	if list() != first {
		f.Error("the groups were decoded again after another setting changed")
	}
	f.put(enrollment.Enrollment{ID: "known", Group: true, Disabled: true}, "*")
	if list() == first {
		f.Error("a change of a group is not seen")
	}
}

func groupLimit(f fixture) {
	groups, err := f.Groups(f.Context())
	f.want(err, nil)
	var entries []settings.Entry // one transaction is much faster than one for each group
	for i := len(groups); i < enrollment.MaxGroups-1; i++ {
		g := enrollment.Enrollment{ID: fmt.Sprint("g", i), Group: true}
		value, err := g.Encode()
		f.want(err, nil)
		entries = append(entries, settings.Entry{Key: "enrollment-group/" + g.ID, Value: value})
	}
	f.want(f.node.SharedSettings().Put(f.Context(), entries...), nil)
	last := f.put(enrollment.Enrollment{ID: "last", Group: true}, "")
	f.refuses(enrollment.Enrollment{ID: "one-more", Group: true}, "", enrollment.ErrTooManyGroups)
	f.put(last, last.ETag)
}
