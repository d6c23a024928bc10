package issuance

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

// ErrNoRequest means that a text is neither base64 nor a PEM file with a certificate request.
var ErrNoRequest = errors.New("the data contains no CERTIFICATE REQUEST in base64 or PEM; create one with: openssl req -new -key KEY")

var pemBoundary = regexp.MustCompile(`-----(BEGIN|END) [A-Z ]+-----`)

// DecodeRequest returns the DER of the one certificate request in a text. The text is base64, or a PEM
// file that may have other blocks too. It may be UTF-16, and may have lost its line breaks, which
// curl --data removes.
func DecodeRequest(b []byte) ([]byte, error) {
	if text, err := textfile.Decode(b, nil); err == nil {
		der, err := base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(text), nil))
		if err == nil && len(der) > 0 {
			return der, nil
		}
		if !bytes.ContainsAny(bytes.TrimSpace(text), "\r\n") {
			b = pemBoundary.ReplaceAll(text, []byte("\n$0\n"))
		}
	}
	blocks, err := textfile.Blocks(b)
	switch {
	case err != nil && !pemBoundary.Match(b):
		return nil, ErrNoRequest
	case err != nil:
		return nil, fmt.Errorf("the request is not valid PEM: %.200q", err.Error())
	}
	// Windows and Java write NEW CERTIFICATE REQUEST.
	blocks = slices.DeleteFunc(blocks, func(b textfile.Block) bool {
		return !strings.HasSuffix(b.Type, "CERTIFICATE REQUEST") || len(b.Bytes) == 0
	})
	switch len(blocks) {
	case 0:
		return nil, ErrNoRequest
	case 1:
		return blocks[0].Bytes, nil
	}
	return nil, fmt.Errorf("the text contains %d requests; send only one", len(blocks))
}
