package rest

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol's checksum, which protects from accidents
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/gemello/gemello/persistence/files/structured"
)

// sumHeaders are the names of the request headers that hold the expected checksums.
type sumHeaders struct{ md5, crc string }

var (
	bodySums   = sumHeaders{"Content-MD5", "x-ms-content-crc64"}
	sourceSums = sumHeaders{sourcePrefix + "content-md5", sourcePrefix + "content-crc64"}
)

// checksums reads content and compares it with the checksums in the request's headers.
type checksums struct {
	io.Reader
	request http.Header
	names   sumHeaders
	md5     hash.Hash // nil: nobody wants it
	crc     hash.Hash64
}

// clientBody marks the errors of reading a body as the client's, so that they are not taken for
// errors of the disk that the body is copied to.
type clientBody struct{ io.Reader }

func (b clientBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return n, err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return n, &failure{http.StatusRequestTimeout, "OperationTimedOut", "the body stopped arriving before it was complete; send the request again"}
	}
	return n, &failure{400, "IncompleteBody", "the body ended before Content-Length bytes had arrived; send the request again"}
}

// newChecksums wraps content. MD5 is costly: it is made when a client sent it, or with wantMD5.
func newChecksums(content io.Reader, request http.Header, names sumHeaders, wantMD5 bool) *checksums {
	c := &checksums{request: request, names: names, crc: structured.NewCRC64()}
	c.Reader = io.TeeReader(content, c.crc)
	if wantMD5 || request.Get(names.md5) != "" {
		c.md5 = md5.New() //nolint:gosec // as above
		c.Reader = io.TeeReader(c.Reader, c.md5)
	}
	return c
}

// check compares once all is read, and tells the client what came.
func (c *checksums) check(answer http.Header) error {
	if err := c.compare(c.names.crc, "Crc64Mismatch", c.crcBytes()); err != nil {
		return err
	}
	answer.Set(c.header())
	if c.request.Get(c.names.crc) != "" {
		answer.Set(bodySums.crc, base64.StdEncoding.EncodeToString(c.crcBytes()))
	}
	if c.md5 == nil {
		return nil
	}
	return c.compare(c.names.md5, "Md5Mismatch", c.md5.Sum(nil))
}

func (c *checksums) crcBytes() []byte { return binary.LittleEndian.AppendUint64(nil, c.crc.Sum64()) }

// header returns the response header for the content that was read: its MD5 hash if that was
// computed, and its CRC64 otherwise.
func (c *checksums) header() (name, value string) {
	if c.md5 == nil {
		return bodySums.crc, base64.StdEncoding.EncodeToString(c.crcBytes())
	}
	return bodySums.md5, base64.StdEncoding.EncodeToString(c.md5.Sum(nil))
}

func (c *checksums) compare(header, code string, is []byte) error {
	said := c.request.Get(header)
	if said == "" {
		return nil
	}
	want, err := base64.StdEncoding.DecodeString(said)
	if err != nil || len(want) != len(is) {
		return &failure{400, "InvalidHeaderValue", header + " is not a valid base64 checksum"}
	}
	if !bytes.Equal(want, is) {
		return &failure{400, code, "the content does not match the checksum in " + header}
	}
	return nil
}

// maxSummedRange is the size of the largest range whose checksum a download can ask for, as in Azure.
const maxSummedRange = 4 << 20

// rangeChecksum returns the response header with the checksum of a downloaded range, and the
// header's value. The name is empty if the client did not ask for a checksum.
func (x *exchange) rangeChecksum(content *io.SectionReader, ranged bool) (name, value string, err error) {
	wants := func(kind string) bool {
		return strings.EqualFold(x.r.Header.Get("x-ms-range-get-content-"+kind), "true")
	}
	wantMD5, wantCRC := wants("md5"), wants("crc64")
	switch {
	case !wantMD5 && !wantCRC:
		return "", "", nil
	case wantMD5 && wantCRC:
		return "", "", &failure{400, "InvalidHeaderValue", "request either the MD5 hash or the CRC64 of a range, not both"}
	case x.structured:
		return "", "", &failure{400, "InvalidHeaderValue", "request either a structured body or the checksum of a range, not both"}
	case !ranged:
		return "", "", missingHeader("x-ms-range")
	case content.Size() > maxSummedRange:
		return "", "", &failure{400, "OutOfRangeInput", fmt.Sprintf("the range has %d bytes, but a checksum is available only for ranges of up to 4 MiB", content.Size())}
	}
	sums := newChecksums(content, nil, bodySums, wantMD5)
	if _, err := io.Copy(io.Discard, sums); err != nil {
		return "", "", err
	}
	name, value = sums.header()
	return name, value, nil
}
