package rest

import (
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/files/store"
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

// times checks the two conditions by time against when a blob was changed. A date that can't be
// read is no condition.
func (x *exchange) times(modified time.Time) (modifiedSince, unmodifiedSince bool) {
	modified = modified.Truncate(time.Second)
	modifiedSince, unmodifiedSince = true, true
	if t, err := http.ParseTime(x.r.Header.Get("If-Modified-Since")); err == nil {
		modifiedSince = modified.After(t)
	}
	if t, err := http.ParseTime(x.r.Header.Get("If-Unmodified-Since")); err == nil {
		unmodifiedSince = !modified.After(t)
	}
	return modifiedSince, unmodifiedSince
}

// checkRead is for what changes nothing.
func (x *exchange) checkRead(p *store.Properties) error {
	h := x.r.Header
	modifiedSince, unmodifiedSince := x.times(p.Modified)
	match, none := h.Get("If-Match"), h.Get("If-None-Match")
	switch {
	case match != "" && !sameTag(match, p.ETag), match == "" && !unmodifiedSince:
		return errCondition
	case none != "" && sameTag(none, p.ETag), none == "" && !modifiedSince:
		return errNotModified
	}
	return nil
}

// checkWrite is for a change of a blob that there may be.
func (x *exchange) checkWrite(is *store.Properties) error {
	h := x.r.Header
	match, none := h.Get("If-Match"), h.Get("If-None-Match")
	if is == nil {
		if match != "" {
			return errCondition
		}
		return nil
	}
	modifiedSince, unmodifiedSince := x.times(is.Modified)
	switch {
	case none == "*", !x.mayReplace():
		return errExists
	case match != "" && !sameTag(match, is.ETag), none != "" && sameTag(none, is.ETag),
		match == "" && !unmodifiedSince, none == "" && !modifiedSince:
		return errCondition
	}
	return nil
}
