package udf

import (
	_ "embed"
	"errors"
	"fmt"

	"github.com/gemello/gemello/sql"
)

//go:embed decoder.js
var decoderAdapter string

// maxDecoderSteps limits the function calls and jumps of a decoder. Many codecs loop for ever on a
// payload that they do not know. Unlike the time limit, this limit ends such a call in every replay,
// so the payload can be a dead letter at once.
const maxDecoderSteps = 1_000_000

// ErrDecoderLimit marks the error of a decoder that has exceeded the limit of steps, memory or recursion.
var ErrDecoderLimit = errors.New("the decoder exceeded a limit")

var errSteps = fmt.Errorf("it exceeded the limit of %d steps, probably in an endless loop%.0w", maxDecoderSteps, ErrDecoderLimit)

// decoderEntry returns the entry point of a decoder whose script has run.
func (m *machine) decoderEntry() value {
	entry := m.runBuiltIn(decoderAdapter)
	if !m.isFunction(entry) {
		panic(failure{errors.New("the code defines no function decodeUplink; write function decodeUplink(input) { return { data: { … } }; }")})
	}
	return entry
}

// decode calls a decoder, and returns its data. The errors that it reports end the call.
func (m *machine) decode(entry value, c *sql.UserCall) value {
	result := m.invoke(entry, undefined, m.argument(&c.Args[0]))
	if reported, _ := m.toString(m.property(result, "error"), maxMessage); reported != "" {
		panic(failure{errors.New(reported)})
	}
	return m.property(result, "data")
}

// decoderError makes an ordinary error of a limit that depends on nothing but the call.
func decoderError(err error) error {
	if errors.Is(err, errMemory) || errors.Is(err, errRecursion) {
		return fmt.Errorf("it %s%.0w", err.Error(), ErrDecoderLimit)
	}
	return err
}
