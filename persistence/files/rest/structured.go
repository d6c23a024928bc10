package rest

import (
	"io"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/files/structured"
)

const (
	structuredBodyHeader   = "x-ms-structured-body"
	structuredLengthHeader = "x-ms-structured-content-length"
	// structuredCRC64 is the only kind of structured body that Azure defines.
	structuredCRC64 = "XSM/1.0; properties=crc64"
)

// wantsStructuredBody reports whether the content of an upload or download is wrapped in a
// structured message. It returns an error if the operation cannot use the requested kind of body.
func (x *exchange) wantsStructuredBody(op operation) (bool, error) {
	kind := x.r.Header.Get(structuredBodyHeader)
	withoutSpaces := strings.NewReplacer(" ", "").Replace
	switch {
	case kind == "":
		return false, nil
	case op.name != "put_blob" && op.name != "put_block" && op.name != "get_blob":
		return false, &failure{400, "UnsupportedHeader", structuredBodyHeader + " is supported only by Put Blob, Put Block and Get Blob"}
	case !strings.EqualFold(withoutSpaces(kind), withoutSpaces(structuredCRC64)):
		return false, badHeader(structuredBodyHeader, kind, structuredCRC64)
	}
	return true, nil
}

// content returns the uploaded content and its size. The caller must read the content to its end,
// because the last checksums of a structured body come after the content.
func (x *exchange) content() (io.Reader, int64, error) {
	bodySize, err := x.length()
	if err != nil || !x.structured {
		return clientBody{x.r.Body}, bodySize, err
	}
	text := x.r.Header.Get(structuredLengthHeader)
	if text == "" {
		return nil, 0, missingHeader(structuredLengthHeader)
	}
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil || size < 0 {
		return nil, 0, badHeader(structuredLengthHeader, text, "the size of the content in bytes")
	}
	content, err := structured.NewReader(clientBody{x.r.Body}, bodySize, size)
	return content, size, err
}

// confirmStructuredBody repeats the request's header in the response. The SDKs fail without the
// header, because a server that ignored it would have stored the framing as part of the blob.
func (x *exchange) confirmStructuredBody() {
	if x.structured {
		x.w.Header().Set(structuredBodyHeader, x.r.Header.Get(structuredBodyHeader))
	}
}

// sendContent answers a download with size bytes of content, as a structured message if the client
// asked for one. If sending fails, the client notices that the body is shorter than announced.
func (x *exchange) sendContent(status int, content io.Reader, size int64) {
	bodySize, write := size, io.CopyN
	if x.structured {
		bodySize, write = structured.MessageSize(size), structured.Write
		x.w.Header().Set(structuredLengthHeader, strconv.FormatInt(size, 10))
		x.confirmStructuredBody()
	}
	x.w.Header().Set("Content-Length", strconv.FormatInt(bodySize, 10))
	x.answer(status)
	sent, _ := write(x.w, content, size)
	x.metrics.sent.Add(float64(sent))
}
