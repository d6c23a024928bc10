package rest

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol's checksum, which protects from accidents
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash"
	"hash/crc64"
	"io"
	"net/http"
	"os"
)

// crcPolynomial is Azure's (CRC-64/NVME), reflected. Its values travel with the lowest byte
// first.
const crcPolynomial = 0x9A6C9329AC4BC9B5

// checksums reads a body and compares it with what the headers say of it.
type checksums struct {
	io.Reader
	md5 hash.Hash // nil: nobody wants it
	crc hash.Hash64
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

// sum wraps a body. MD5 is costly: it is made when a client sent it, or always with want.
func sum(r *http.Request, want bool) *checksums {
	c := &checksums{crc: crc64.New(crc64.MakeTable(crcPolynomial))}
	c.Reader = io.TeeReader(clientBody{r.Body}, c.crc)
	if want || r.Header.Get("Content-MD5") != "" {
		c.md5 = md5.New() //nolint:gosec // as above
		c.Reader = io.TeeReader(c.Reader, c.md5)
	}
	return c
}

// check compares once all is read, and tells the client what came.
func (c *checksums) check(r *http.Request, answer http.Header) error {
	crc := binary.LittleEndian.AppendUint64(nil, c.crc.Sum64())
	if err := compare(r, "x-ms-content-crc64", "Crc64Mismatch", crc); err != nil {
		return err
	}
	if c.md5 == nil {
		answer.Set("x-ms-content-crc64", base64.StdEncoding.EncodeToString(crc))
		return nil
	}
	answer.Set("Content-MD5", base64.StdEncoding.EncodeToString(c.md5.Sum(nil)))
	return compare(r, "Content-MD5", "Md5Mismatch", c.md5.Sum(nil))
}

func compare(r *http.Request, header, code string, is []byte) error {
	said := r.Header.Get(header)
	if said == "" {
		return nil
	}
	want, err := base64.StdEncoding.DecodeString(said)
	if err != nil || len(want) != len(is) {
		return &failure{400, "InvalidHeaderValue", header + " is not a valid base64 checksum"}
	}
	if !bytes.Equal(want, is) {
		return &failure{400, code, "the request body does not match the checksum in " + header}
	}
	return nil
}
