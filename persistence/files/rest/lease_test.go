package rest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	idA = "aaaaaaaa-0000-4000-8000-000000000000"
	idB = "bbbbbbbb-0000-4000-8000-000000000000"

	withA, withB       = "x-ms-lease-id: " + idA, "x-ms-lease-id: " + idB
	proposeA, proposeB = "x-ms-proposed-lease-id: " + idA, "x-ms-proposed-lease-id: " + idB
	for30s, forever    = "x-ms-lease-duration: 30", "x-ms-lease-duration: -1"
)

// lease sends a lease action for the blob or container at a path.
func (d *sharedDir) lease(path, action string, headers ...string) answer {
	d.Helper()
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	return d.call("PUT", path+separator+"comp=lease", "", append(headers, "x-ms-lease-action: "+action)...)
}

// The requests are those of the lease manager in azure-eventhubs-eph 3.3. A host takes a partition
// from another host by reading the lease ID from the blob and changing the lease.
func TestOlderProcessorsOwnPartitionsByLeases(t *testing.T) {
	d := newSharedDir(t)
	const blob = "/uploads/$Default/0"
	const list = "/uploads?restype=container&comp=list&prefix=%24Default%2F&include=metadata"
	created := d.ok(201, "PUT", blob, "{}", block, "If-None-Match: *")
	d.want(d.call("PUT", blob, "{}", block, "If-None-Match: *"), 409, "BlobAlreadyExists")
	d.contains(d.ok(200, "GET", list, ""), "<LeaseStatus>unlocked</LeaseStatus><LeaseState>available</LeaseState><Server")

	d.advance(1)
	acquired := d.want(d.lease(blob, "acquire", for30s, proposeA), 201, "")
	d.has(acquired, withA, "ETag: "+created.Get("ETag"), "Last-Modified: "+created.Get("Last-Modified"))
	d.want(d.call("PUT", blob, "{}", block, "If-None-Match: *"), 412, "LeaseIdMissing")
	d.want(d.lease(blob, "acquire", for30s, proposeB), 409, "LeaseAlreadyPresent")
	d.ok(201, "PUT", blob, `{"owner":"a"}`, block, withA)
	d.ok(200, "PUT", blob+"?comp=metadata", "", withA, "x-ms-meta-owninghost: a")
	d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-status: locked", "x-ms-lease-state: leased", "x-ms-lease-duration: fixed")
	d.contains(d.ok(200, "GET", list, ""), "<LeaseStatus>locked</LeaseStatus><LeaseState>leased</LeaseState><LeaseDuration>fixed</LeaseDuration>")

	d.advance(29)
	d.has(d.want(d.lease(blob, "renew", withA), 200, ""), withA)
	d.advance(29)
	d.has(d.want(d.lease(blob, "change", withA, proposeB), 200, ""), withB)
	d.want(d.lease(blob, "renew", withA), 409, "LeaseIdMismatchWithLeaseOperation")
	d.want(d.call("PUT", blob, "stale", block, withA), 412, "LeaseIdMismatchWithBlobOperation")

	d.advance(1)
	d.contains(d.ok(200, "GET", list, ""), "<LeaseStatus>unlocked</LeaseStatus><LeaseState>expired</LeaseState><Server")
	d.want(d.call("PUT", blob, "late", block, withB), 412, "LeaseLost")
	d.want(d.lease(blob, "change", withB, proposeA), 409, "LeaseNotPresentWithLeaseOperation")
	d.want(d.lease(blob, "renew", withB), 200, "")
	d.has(d.want(d.lease(blob, "release", withB), 200, ""), "x-ms-lease-id: ")
	a := d.ok(200, "GET", blob, "")
	d.has(a, "x-ms-lease-state: available", "x-ms-lease-duration: ", "x-ms-meta-owninghost: a")
	d.contains(a, `{"owner":"a"}`)
}

func TestEveryOperationChecksTheLease(t *testing.T) {
	const source = "x-ms-copy-source: " + hubURL + "/uploads/source"
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/source", "x", block)
	for i, c := range []struct {
		method, query, body string
		status              int
		headers             []string
	}{
		{"PUT", "", "x", 201, []string{block}},
		{"PUT", "?comp=block&blockid=AAAA", "x", 201, nil},
		{"PUT", "?comp=blocklist", "<BlockList/>", 201, nil},
		{"PUT", "?comp=metadata", "", 200, nil},
		{"PUT", "?comp=properties", "", 200, nil},
		{"PUT", "", "", 202, []string{source}},
		{"PUT", "", "", 201, []string{source, block}},
		{"PUT", "?comp=block&blockid=AAAA", "", 201, []string{source}},
		{"DELETE", "", "", 202, nil},
		{"GET", "", "", 200, nil},
		{"HEAD", "", "", 200, nil},
		{"GET", "?comp=metadata", "", 200, nil},
		{"GET", "?comp=blocklist", "", 200, nil},
	} {
		blob := fmt.Sprintf("/uploads/%d", i)
		try := func(status int, code string, id ...string) {
			t.Helper()
			d.want(d.call(c.method, blob+c.query, c.body, slices.Concat(c.headers, id)...), status, code)
		}
		d.ok(201, "PUT", blob, "old", block)
		try(412, "LeaseNotPresentWithBlobOperation", withA)
		d.want(d.lease(blob, "acquire", for30s, proposeA), 201, "")
		try(412, "LeaseIdMismatchWithBlobOperation", withB)
		if c.method == "PUT" || c.method == "DELETE" {
			try(412, "LeaseIdMissing")
		} else {
			try(200, "")
		}
		d.advance(30)
		try(412, "LeaseLost", withA)
		d.contains(d.ok(200, "GET", blob, ""), "old")
		d.want(d.lease(blob, "renew", withA), 200, "")
		try(c.status, "", withA)
		if c.method != "DELETE" {
			d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-state: leased")
		}
	}
}

func TestAWriteEndsAnExpiredLease(t *testing.T) {
	d := newSharedDir(t)
	for query, status := range map[string]int{"": 201, "?comp=metadata": 200} {
		d.ok(201, "PUT", "/uploads/a", "x", block)
		d.want(d.lease("/uploads/a", "acquire", for30s, proposeA), 201, "")
		d.advance(30)
		d.ok(status, "PUT", "/uploads/a"+query, "", block)
		d.has(d.ok(200, "HEAD", "/uploads/a", ""), "x-ms-lease-state: available")
		d.want(d.lease("/uploads/a", "renew", withA), 409, "LeaseIdMismatchWithLeaseOperation")
	}
}

func TestBreakingALease(t *testing.T) {
	d := newSharedDir(t)
	const blob = "/uploads/a"
	d.ok(201, "PUT", blob, "x", block)
	d.want(d.lease(blob, "break"), 409, "LeaseNotPresentWithLeaseOperation")
	d.want(d.lease(blob, "acquire", forever, proposeA), 201, "")
	d.advance(1000)
	d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-state: leased", "x-ms-lease-duration: infinite")
	d.has(d.want(d.lease(blob, "break", "x-ms-lease-break-period: 10"), 202, ""), "x-ms-lease-time: 10", "x-ms-lease-id: ")
	d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-status: locked", "x-ms-lease-state: breaking", "x-ms-lease-duration: ")
	d.want(d.lease(blob, "acquire", forever, proposeA), 409, "LeaseIsBreakingAndCannotBeAcquired")
	d.want(d.lease(blob, "change", withA, proposeB), 409, "LeaseIsBreakingAndCannotBeChanged")
	d.want(d.lease(blob, "renew", withA), 409, "LeaseIsBrokenAndCannotBeRenewed")
	d.ok(201, "PUT", blob, "y", block, withA)
	d.advance(12)
	d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-status: unlocked", "x-ms-lease-state: broken")
	d.has(d.want(d.lease(blob, "break"), 202, ""), "x-ms-lease-time: 0")
	d.want(d.lease(blob, "acquire", for30s), 201, "")
}

func TestInvalidLeaseRequestsChangeNothing(t *testing.T) {
	d := newSharedDir(t)
	const blob = "/uploads/a"
	d.want(d.lease(blob, "acquire", for30s), 404, "BlobNotFound")
	d.want(d.lease("/other/a", "acquire", for30s), 404, "ContainerNotFound")
	d.want(d.call("PUT", blob, "x", block, withA), 412, "LeaseNotPresentWithBlobOperation")
	d.ok(201, "PUT", blob, "x", block)
	for code, requests := range map[string][][]string{
		"MissingRequiredHeader": {{""}, {"acquire"}, {"renew"}, {"release"}, {"change", withA}, {"change", proposeA}},
		"InvalidHeaderValue": {
			{"steal"}, {"acquire", "x-ms-lease-duration: 14"}, {"acquire", "x-ms-lease-duration: 61"}, {"acquire", "x-ms-lease-duration: 0"},
			{"acquire", "x-ms-lease-duration: long"}, {"acquire", for30s, "x-ms-proposed-lease-id: mine"}, {"renew", "x-ms-lease-id: abcd"},
			{"break", "x-ms-lease-break-period: 61"}, {"break", "x-ms-lease-break-period: -1"},
		},
	} {
		for _, r := range requests {
			d.want(d.lease(blob, r[0], r[1:]...), 400, code)
		}
	}
	d.want(d.lease(blob, "acquire", for30s, `If-Match: "0x1"`), 412, "ConditionNotMet")
	d.want(d.lease(blob+d.sas("a", "r"), "acquire", for30s), 403, "AuthorizationPermissionMismatch")
	d.want(d.lease(blob+d.sas("a", "d"), "acquire", for30s), 403, "AuthorizationPermissionMismatch")
	d.has(d.ok(200, "HEAD", blob, ""), "x-ms-lease-state: available")

	d.has(d.want(d.lease(blob+d.sas("a", "w"), "acquire", forever, "x-ms-proposed-lease-id: {"+strings.ToUpper(idA)+"}"), 201, ""), withA)
	d.want(d.lease(blob, "renew", "x-ms-lease-id: "+strings.ReplaceAll(idA, "-", "")), 200, "")
	d.want(d.lease(blob+d.sas("a", "d"), "break"), 202, "")
	d.ok(202, "DELETE", blob+d.sas("a", "d"), "")
}

func TestOneOfManyNodesGrantsALease(t *testing.T) {
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/a", "x", block)
	statuses := make([]int, 8)
	var all sync.WaitGroup
	for i := range statuses {
		all.Go(func() { statuses[i] = d.lease("/uploads/a", "acquire", for30s).status })
	}
	all.Wait()
	if slices.Sort(statuses); !slices.Equal(statuses, []int{201, 409, 409, 409, 409, 409, 409, 409}) {
		t.Errorf("the statuses are %v", statuses)
	}
}

func TestAContainerLeaseGuardsOnlyItsDeletion(t *testing.T) {
	d := newSharedDir(t)
	const container = "/uploads?restype=container"
	d.want(d.lease("/other?restype=container", "acquire", forever), 404, "ContainerNotFound")
	d.want(d.call("DELETE", container, "", withA), 412, "LeaseNotPresentWithContainerOperation")
	d.has(d.want(d.lease(container, "acquire", forever, proposeA), 201, ""), withA)
	d.has(d.ok(200, "HEAD", container, ""), "x-ms-lease-state: leased", "x-ms-lease-duration: infinite")
	d.contains(d.ok(200, "GET", "/?comp=list", ""), "<LeaseState>leased</LeaseState>")
	d.want(d.call("GET", container, "", withB), 412, "LeaseIdMismatchWithContainerOperation")
	d.ok(201, "PUT", "/uploads/a", "x", block)
	d.want(d.lease("/uploads/a", "acquire", forever), 201, "")
	d.want(d.call("DELETE", container, ""), 412, "LeaseIdMissing")
	d.ok(202, "DELETE", container, "", withA)

	d.has(d.ok(201, "PUT", container, ""), "x-ms-lease-state: available")
	d.ok(201, "PUT", "/uploads/a", "x", block)
	d.has(d.ok(200, "HEAD", "/uploads/a", ""), "x-ms-lease-state: available")
}
