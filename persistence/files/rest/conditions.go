package rest

import (
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/files/lease"
	"github.com/gemello/gemello/persistence/files/store"
)

// A client's conditions. Event Hubs processors own a partition by them: who claims one that
// nobody has sends If-None-Match: *, who takes one over sends the tag that it has seen.

var (
	errCondition = &failure{http.StatusPreconditionFailed, "ConditionNotMet", "the condition in the request's conditional headers is not met"}
	errExists    = &failure{http.StatusConflict, "BlobAlreadyExists", "the blob already exists"}
)

// sameTag compares a header with a tag; quotes and a star are fine.
func sameTag(header, tag string) bool {
	header = strings.TrimPrefix(strings.TrimSpace(header), "W/")
	return header == "*" || strings.Trim(header, `"`) == tag
}

// conditions are the conditional headers of a request that apply to one blob.
type conditions struct{ match, noneMatch, modifiedSince, unmodifiedSince string }

// conditions returns the conditional headers whose names begin with prefix.
func (x *exchange) conditions(prefix string) conditions {
	get := func(name string) string { return x.r.Header.Get(prefix + name) }
	return conditions{get("If-Match"), get("If-None-Match"), get("If-Modified-Since"), get("If-Unmodified-Since")}
}

// checkRead returns errCondition or errNotModified if a blob does not meet the conditions. A date
// that can't be read is no condition.
func (c conditions) checkRead(p *store.Properties) error {
	modified := p.Modified.Truncate(time.Second)
	modifiedSince, unmodifiedSince := true, true
	if t, err := http.ParseTime(c.modifiedSince); err == nil {
		modifiedSince = modified.After(t)
	}
	if t, err := http.ParseTime(c.unmodifiedSince); err == nil {
		unmodifiedSince = !modified.After(t)
	}
	switch {
	case c.match != "" && !sameTag(c.match, p.ETag), c.match == "" && !unmodifiedSince:
		return errCondition
	case c.noneMatch != "" && sameTag(c.noneMatch, p.ETag), c.noneMatch == "" && !modifiedSince:
		return errNotModified
	}
	return nil
}

// checkRead checks the lease and the conditions of a request that changes nothing.
func (x *exchange) checkRead(p *store.Properties) error {
	if err := x.checkLeaseRead(p.Lease); err != nil {
		return err
	}
	return x.conditions("").checkRead(p)
}

// checkWrite checks the lease and the conditions of a request that changes a blob. The properties
// are nil if the blob does not exist. As in Azure, an error of the lease takes precedence.
func (x *exchange) checkWrite(is *store.Properties) error {
	c := x.conditions("")
	if is == nil {
		if c.match != "" {
			return errCondition
		}
		return x.checkLeaseWrite(lease.Lease{})
	}
	if err := x.checkLeaseWrite(is.Lease); err != nil {
		return err
	}
	// A request to delete has its own permission, and needs none to write.
	if c.noneMatch == "*" || x.r.Method != http.MethodDelete && !x.mayReplace() {
		return errExists
	}
	if c.checkRead(is) != nil {
		return errCondition
	}
	return nil
}
