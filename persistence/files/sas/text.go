package sas

import (
	"fmt"
	"net/url"
	"strings"
)

// Versions of signatures from which on something more is signed.
const (
	withService = "2015-02-21" // the resource begins with the service
	withIP      = "2015-04-05" // sip and spr
	withKind    = "2018-11-09" // sr and the time of a snapshot
	withScope   = "2020-12-06" // ses
	withHeaders = "2013-08-15" // the headers of answers
)

// signedFields are the query parameters that go into the text of a service or account signature.
var signedFields = [...]string{
	"sp", "st", "se", "si", "sip", "spr", "sv", "sr", "snapshot", "ses", "ss", "srt", "rscc", "rscd", "rsce", "rscl", "rsct",
}

// permissionLetters are all the letters that Azure defines for sp.
const permissionLetters = "racwdxyltfmeopiu"

// checkFields refuses a query whose signed text could be split into fields in more than one way.
//
// The text is the fields joined by line feeds. If one field could hold a line feed, the text that
// was signed for one blob would also be the text for another blob, permission and expiry, and the
// same signature would be valid for both.
func checkFields(q url.Values, container string) error {
	for _, name := range signedFields {
		if strings.Contains(q.Get(name), "\n") {
			return fmt.Errorf("%w: the parameter %s contains a line feed; use the URL as it was issued", ErrRefused, name)
		}
	}
	if strings.ContainsAny(container, "\n/") {
		return fmt.Errorf("%w: the container name %.80q contains a line feed or a slash", ErrRefused, container)
	}
	if sp := q.Get("sp"); strings.Trim(sp, permissionLetters) != "" {
		return fmt.Errorf("%w: sp=%.40q is not a valid list of permissions; use letters from %q", ErrRefused, sp, permissionLetters)
	}
	return nil
}

// serviceText is what the signature of a service is made of. Fields are signed as they are in
// the query, once decoded; those that are not there count as empty.
//
// For sv=2021-08-06 the lines are sp, st, se, /blob/ACCOUNT/CONTAINER/BLOB, si, sip, spr, sv,
// sr, snapshot, ses, rscc, rscd, rsce, rscl, rsct.
func serviceText(q url.Values, account, container, blob string) string {
	v := q.Get("sv")
	resource := "/" + account + "/" + container
	if v >= withService {
		resource = "/blob" + resource
	}
	if blob != "" {
		resource += "/" + blob
	}
	lines := []string{q.Get("sp"), q.Get("st"), q.Get("se"), resource, q.Get("si")}
	if v >= withIP {
		lines = append(lines, q.Get("sip"), q.Get("spr"))
	}
	lines = append(lines, v)
	if v >= withKind {
		lines = append(lines, q.Get("sr"), q.Get("snapshot"))
	}
	if v >= withScope {
		lines = append(lines, q.Get("ses"))
	}
	if v >= withHeaders {
		lines = append(lines, q.Get("rscc"), q.Get("rscd"), q.Get("rsce"), q.Get("rscl"), q.Get("rsct"))
	}
	return strings.Join(lines, "\n")
}

// accountText is what the signature of an account is made of; each line ends with a line feed.
func accountText(q url.Values, account string) string {
	lines := []string{account, q.Get("sp"), q.Get("ss"), q.Get("srt"), q.Get("st"), q.Get("se"), q.Get("sip"), q.Get("spr"), q.Get("sv")}
	if q.Get("sv") >= withScope {
		lines = append(lines, q.Get("ses"))
	}
	return strings.Join(lines, "\n") + "\n"
}
