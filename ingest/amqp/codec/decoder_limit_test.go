package codec

import (
	"bytes"
	"errors"
	"testing"
)

func TestASmallFrameCannotDeclareThousandsOfValues(t *testing.T) {
	frame := (&Attach{Name: "link", Properties: Map{{Key: Symbol("k"), Value: "12345678"}}}).Append(nil)
	nulls := []byte{codeArray32, 0, 0, 0, 5, 0, 0, 0x30, 0, 0x40} // as long as the string that it replaces
	frame = bytes.Replace(frame, []byte("\xa1\x0812345678"), nulls, 1)
	if _, err := ReadBody(frame); !errors.Is(err, ErrMalformed) {
		t.Errorf("a frame of %d bytes with 12,288 nulls: %v", len(frame), err)
	}
}
