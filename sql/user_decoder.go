package sql

import (
	"regexp"
	"strings"

	"github.com/gemello/gemello/windows"
)

var commentLine = regexp.MustCompile(`(?m)^\s*//.*`)

// NewDecoder returns the function that decodes a pipeline's payloads with this JavaScript code.
//
// Unlike a function of a query, a decoder gets whatever a device sends. So the engine also limits its
// steps, and every limit that depends on the call alone is an ordinary error, not a [Runaway].
func NewDecoder(code string) *UserFunction {
	f := &UserFunction{
		Name: "decoder", Code: code, Hash: hashOf(code) + "+decoder", Decoder: true,
		RegExpStatics: strings.Contains(code, "RegExp"), Base64: base64Name.MatchString(code),
	}
	if UsesNode(code) {
		f.Hash += withNode
		f.provideNode()
	}
	if UsesIntl(code) {
		f.Hash, f.Intl = f.Hash+withIntl, true
	}
	// A test for a module that is commented out does not guard the code's use of exports.
	if !f.Module && needsModule(commentLine.ReplaceAllString(code, "")) {
		f.Hash, f.Module = f.Hash+"+module", true
	}
	return f
}

// DecoderCall returns the call of a decoder for the record of an envelope.
func (e *Envelope) DecoderCall(decoder *UserFunction, input windows.Value) *UserCall {
	id := appendNumbers([]byte{'d'}, int64(e.Partition), e.Offset)
	return &UserCall{Function: decoder, Args: []windows.Value{input}, Clock: e.Enqueued, Row: hash64(id), Seed: hash64(append(id, 0))}
}
