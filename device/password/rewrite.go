package password

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
)

// maxHost is longer than any host name with a port. It limits the work for each password.
const maxHost = 512

// place is what the path to a JSON value says about the value.
type place struct {
	settings    bool   // the last name is "settings"
	credentials bool   // the path passes through settings.registryCredentials
	password    bool   // the path also ends with "password"
	address     bool   // or with "address"
	account     string // the name after registryCredentials

	// These hashes identify the path, and the path without its last name. The paths themselves could need
	// far more memory than the document.
	path, parent pathHash
	depth        int  // the number of names
	astray       bool // the path differs from usedPath
}

type pathHash [sha256.Size]byte

// usedPath leads from desired properties to the passwords that a gateway uses. "" matches any name.
var usedPath = [...]string{"runtime", "settings", "registryCredentials", "", "password"}

// member returns the place of a member. A layered deployment writes several names as one key, with
// dots between them. Names match without case, as they do when a gateway reads its deployment.
func (p place) member(key string) place {
	for name := range strings.SplitSeq(key, ".") {
		account := p.account
		if p.credentials && account == "" {
			account = name
		}
		p = place{
			settings:    strings.EqualFold(name, "settings"),
			credentials: p.credentials || p.settings && strings.EqualFold(name, "registryCredentials"),
			password:    p.credentials && strings.EqualFold(name, "password"),
			address:     p.credentials && strings.EqualFold(name, "address"),
			account:     account,
			path:        sha256.Sum256(append(p.path[:], name...)),
			parent:      p.path,
			depth:       p.depth + 1,
			astray:      p.astray || p.depth >= len(usedPath) || usedPath[p.depth] != "" && !strings.EqualFold(name, usedPath[p.depth]),
		}
	}
	return p
}

// rewriter copies a JSON document and replaces the passwords in it. It works on the text, because
// decoding and encoding would reorder members, and would hide the first of two duplicate members.
type rewriter struct {
	in      []byte
	decoder *json.Decoder
	replace func(place, string) (string, error)
	out     []byte
	copied  int // bytes of in that out represents
}

// eachHost calls visit with the host of each registry address in a document.
func eachHost(document []byte, visit func(p place, host string)) {
	_, _ = rewriteValues(document, func(p place, text string) (string, error) { // an invalid document has no addresses
		if p.address {
			visit(p, manifest.RegistryHost(text))
		}
		return text, nil
	})
}

// rewrite returns the document with each registry password replaced. replace also gets the host of the
// address beside the password, or "". Several spellings of "address" give the list of their hosts.
func rewrite(document []byte, replace func(p place, host, password string) (string, error)) ([]byte, error) {
	lists, hosts := map[pathHash][]string{}, map[pathHash]string{}
	eachHost(document, func(p place, host string) { lists[p.parent] = append(lists[p.parent], host) })
	for parent, list := range lists {
		slices.Sort(list)
		host := strings.Join(slices.Compact(list), "/")
		hosts[parent] = host[:min(len(host), maxHost)]
	}
	return rewriteValues(document, func(p place, text string) (string, error) {
		if !p.password {
			return text, nil
		}
		return replace(p, hosts[p.parent], text)
	})
}

// rewriteValues returns the document with each registry password and address replaced.
func rewriteValues(document []byte, replace func(place, string) (string, error)) ([]byte, error) {
	if !json.Valid(document) { // which also limits the depth
		return nil, fmt.Errorf("%w: the document is not valid JSON", device.ErrFormat)
	}
	r := rewriter{in: document, decoder: json.NewDecoder(bytes.NewReader(document)), replace: replace}
	r.decoder.UseNumber()
	if err := r.value(place{}); err != nil {
		return nil, err
	}
	if r.out == nil {
		return document, nil
	}
	return append(r.out, document[r.copied:]...), nil
}

func (r *rewriter) value(p place) error {
	before := int(r.decoder.InputOffset())
	token, err := r.decoder.Token()
	if err != nil {
		return err
	}
	switch t := token.(type) {
	case json.Delim:
		return r.children(p, t == '{')
	case string:
		return r.leaf(p, t, before)
	case json.Number: // a password of digits that lacks its quotes
		return r.leaf(p, t.String(), before)
	case bool: // a gateway reads it as text
		if p.address {
			return r.leaf(p, strconv.FormatBool(t), before)
		}
	}
	return nil
}

// children reads the rest of an object or array.
func (r *rewriter) children(p place, object bool) error {
	for r.decoder.More() {
		child := p
		if object {
			token, err := r.decoder.Token()
			if err != nil {
				return err
			}
			key, _ := token.(string)
			child = p.member(key)
		}
		if err := r.value(child); err != nil {
			return err
		}
	}
	_, err := r.decoder.Token()
	return err
}

// leaf replaces the value that was just read if it is a password or an address. before is the end of
// the preceding token.
func (r *rewriter) leaf(p place, text string, before int) error {
	if !p.password && !p.address {
		return nil
	}
	replaced, err := r.replace(p, text)
	if err != nil || replaced == text {
		return err
	}
	quoted, err := json.Marshal(replaced)
	start := len(r.in) - len(bytes.TrimLeft(r.in[before:], " \t\r\n:,"))
	r.out = append(append(r.out, r.in[r.copied:start]...), quoted...)
	r.copied = int(r.decoder.InputOffset())
	return err
}
