package password

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
)

// place is what the path to a JSON value says about the value.
type place struct {
	settings    bool // the last name is "settings"
	credentials bool // the path passes through settings.registryCredentials
	password    bool // the path also ends with "password"
}

// member returns the place of a member. A layered deployment writes several names as one key, with
// dots between them. Names match without case, as they do when a gateway reads its deployment.
func (p place) member(key string) place {
	for name := range strings.SplitSeq(key, ".") {
		p = place{
			settings:    strings.EqualFold(name, "settings"),
			credentials: p.credentials || p.settings && strings.EqualFold(name, "registryCredentials"),
			password:    p.credentials && strings.EqualFold(name, "password"),
		}
	}
	return p
}

// rewriter copies a JSON document and replaces the passwords in it. It works on the text, because
// decoding and encoding would reorder members, and would hide the first of two duplicate members.
type rewriter struct {
	in      []byte
	decoder *json.Decoder
	replace func(string) (string, error)
	out     []byte
	copied  int // bytes of in that out represents
}

// rewrite returns the document with each registry password replaced.
func rewrite(document []byte, replace func(string) (string, error)) ([]byte, error) {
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

// leaf replaces the value that was just read if it is a password. before is the end of the
// preceding token.
func (r *rewriter) leaf(p place, text string, before int) error {
	if !p.password {
		return nil
	}
	replaced, err := r.replace(text)
	if err != nil || replaced == text {
		return err
	}
	quoted, err := json.Marshal(replaced)
	start := len(r.in) - len(bytes.TrimLeft(r.in[before:], " \t\r\n:,"))
	r.out = append(append(r.out, r.in[r.copied:start]...), quoted...)
	r.copied = int(r.decoder.InputOffset())
	return err
}
