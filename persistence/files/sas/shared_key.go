package sas

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// scheme begins an Authorization header that is signed with the account key.
const scheme = "SharedKey "

// IsSharedKey reports whether a request is signed with an account key.
func IsSharedKey(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Authorization"), scheme)
}

// requestAge is how old, or early, a signed request may be.
const requestAge = 15 * time.Minute

// VerifyRequest checks a request that is signed with the account key.
func (k Key) VerifyRequest(r *http.Request, now time.Time) error {
	account, signature, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Authorization"), scheme), ":")
	if account != k.Account {
		return fmt.Errorf("%w: the Authorization header must name the storage account %s, not %.40q", ErrRefused, k.Account, account)
	}
	date := cmp.Or(r.Header.Get("x-ms-date"), r.Header.Get("Date"))
	at, err := http.ParseTime(date)
	if err != nil || now.Sub(at).Abs() > requestAge {
		return fmt.Errorf("%w: the request date %.40q is invalid or too far from the hub's time; check the client's clock", ErrRefused, date)
	}
	// Parameters are signed as lines of name:value, so these characters could hide one in another.
	for name, values := range r.URL.Query() {
		if strings.ContainsAny(name, ":\n") || strings.Contains(strings.Join(values, ""), "\n") {
			return fmt.Errorf("%w: the query parameter %.40q is invalid; names must not contain a colon or a line feed, and values must not contain a line feed", ErrRefused, name)
		}
	}
	if !k.verify(requestText(r, k.Account, strings.Compare), signature) && !k.verify(requestText(r, k.Account, compareNames), signature) {
		return errSignature
	}
	return nil
}

// Sign signs a request with the account key. Its headers and address are final then.
func (k Key) Sign(r *http.Request, now time.Time) {
	r.Header.Set("x-ms-date", now.UTC().Format(http.TimeFormat))
	if r.Header.Get("x-ms-version") == "" {
		r.Header.Set("x-ms-version", version)
	}
	r.Header.Set("Authorization", scheme+k.Account+":"+k.sign(requestText(r, k.Account, strings.Compare)))
}

// signedHeaders are signed by their place, whether they are there or not.
var signedHeaders = [...]string{
	"Content-Encoding", "Content-Language", "Content-Length", "Content-MD5", "Content-Type", "Date",
	"If-Modified-Since", "If-Match", "If-None-Match", "If-Unmodified-Since", "Range",
}

// requestText is what the signature of a request is made of: the method, the headers above, all
// that begin with x-ms-, the path as it was sent and the parameters, decoded and by name.
func requestText(r *http.Request, account string, order func(a, b string) int) string {
	var b strings.Builder
	b.WriteString(r.Method)
	for _, name := range signedHeaders {
		b.WriteByte('\n')
		switch {
		case name == "Content-Length":
			if r.ContentLength > 0 {
				fmt.Fprint(&b, r.ContentLength)
			}
		case name == "Date" && r.Header.Get("x-ms-date") != "":
		default:
			b.WriteString(r.Header.Get(name))
		}
	}
	b.WriteByte('\n')
	own := make(map[string]string)
	for name, values := range r.Header {
		if name = strings.ToLower(name); strings.HasPrefix(name, "x-ms-") {
			own[name] = strings.Join(values, ",")
		}
	}
	for _, name := range slices.SortedFunc(maps.Keys(own), order) {
		b.WriteString(name + ":" + strings.TrimSpace(own[name]) + "\n")
	}
	b.WriteString("/" + account + rawPath(r))
	parameters := make(map[string][]string)
	for name, values := range r.URL.Query() {
		name = strings.ToLower(name)
		parameters[name] = append(parameters[name], values...)
	}
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		b.WriteString("\n" + name + ":" + strings.Join(slices.Sorted(slices.Values(parameters[name])), ","))
	}
	return b.String()
}

// rawPath is the path as it was, or will be, sent.
func rawPath(r *http.Request) string {
	if strings.HasPrefix(r.RequestURI, "/") {
		path, _, _ := strings.Cut(r.RequestURI, "?")
		return path
	}
	return cmp.Or((&url.URL{Path: r.URL.Path, RawPath: r.URL.RawPath}).EscapedPath(), "/")
}

// compareNames is how Azure's own service sorts headers, and so some SDKs: as people do, who see
// a hyphen only between names that are equal without it.
func compareNames(a, b string) int {
	letters := strings.NewReplacer("-", "", "_", "!")
	return cmp.Or(strings.Compare(letters.Replace(a), letters.Replace(b)), strings.Compare(a, b))
}
