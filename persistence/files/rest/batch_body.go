package rest

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
)

// The limits of a batch are the same as in Azure.
const (
	maxSubRequests = 256
	maxBatchBody   = 4 << 20
)

// batchContentType extracts the boundary from the Content-Type of a batch. The asynchronous SDK for
// Python sends a boundary with equals signs but without quotes, which mime.ParseMediaType rejects.
var batchContentType = regexp.MustCompile(`(?i)^multipart/mixed\s*;(?:[^;]*;)*\s*boundary="?([^";]{1,70})"?\s*(?:;|$)`)

// subRequest is one of the HTTP requests in the body of a batch.
type subRequest struct {
	*http.Request
	contentID string // optional; the response repeats it
}

func invalidBatch(format string, args ...any) error {
	return &failure{400, "InvalidInput", "the batch is invalid: " + fmt.Sprintf(format, args...)}
}

// readBatch parses the multipart body of a batch, and returns between 1 and maxSubRequests
// sub-requests. Its errors omit the parser's message, which could quote a signature.
func readBatch(contentType string, body []byte) ([]subRequest, error) {
	match := batchContentType.FindStringSubmatch(contentType)
	if match == nil {
		return nil, badHeader("Content-Type", contentType, "multipart/mixed; boundary=BOUNDARY")
	}
	boundary := match[1]
	parts := multipart.NewReader(bytes.NewReader(body), boundary)
	var requests []subRequest
	for {
		part, err := parts.NextRawPart()
		// A body that is cut off results in a wrapped io.EOF, which is not the regular end.
		if err == io.EOF { //nolint:errorlint // see above
			break
		}
		if err != nil {
			return nil, invalidBatch("the body is not a complete multipart message with the boundary that Content-Type names")
		}
		if len(requests) == maxSubRequests {
			return nil, &failure{400, "ExceedsMaxBatchRequestCount", fmt.Sprintf("the batch has more than %d sub-requests; split it into smaller batches", maxSubRequests)}
		}
		r, err := readSubRequest(part)
		if err != nil {
			return nil, invalidBatch("sub-request %d %v", len(requests)+1, err)
		}
		requests = append(requests, subRequest{r, part.Header.Get("Content-ID")})
	}
	// The multipart reader also reports a regular end if the body stops within a part's headers.
	if !bytes.Contains(body, []byte("--"+boundary+"--")) {
		return nil, invalidBatch("the body does not end with the closing boundary")
	}
	if len(requests) == 0 {
		return nil, invalidBatch("it has no sub-requests")
	}
	return requests, nil
}

// readSubRequest parses one part of a batch. The text of an error continues "sub-request N".
func readSubRequest(part io.Reader) (*http.Request, error) {
	text, err := io.ReadAll(part)
	if err != nil {
		return nil, errors.New("is not followed by a boundary")
	}
	// Some SDKs let the line break before the boundary double as the empty line after the headers.
	r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(append(text, "\r\n\r\n"...))))
	if err != nil {
		return nil, errors.New("is not a valid HTTP request")
	}
	if r.ContentLength != 0 {
		return nil, errors.New("must not have a body")
	}
	return r, nil
}

// subResponse is the [http.ResponseWriter] that records the response to a sub-request.
type subResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (s *subResponse) Header() http.Header         { return s.header }
func (s *subResponse) WriteHeader(status int)      { s.status = status }
func (s *subResponse) Write(p []byte) (int, error) { return s.body.Write(p) }

// writePart adds the response to the body of a batch response. The SDK for Node.js finds
// Content-ID and x-ms-error-code only in exactly this spelling, which net/http would change.
func (s *subResponse) writePart(parts *multipart.Writer, contentID string) error {
	partHeader := textproto.MIMEHeader{"Content-Type": {"application/http"}}
	if contentID != "" {
		partHeader["Content-ID"] = []string{contentID}
	}
	part, err := parts.CreatePart(partHeader)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	fmt.Fprintf(&text, "HTTP/1.1 %d %s\r\n", s.status, http.StatusText(s.status))
	for _, name := range slices.Sorted(maps.Keys(s.header)) {
		value := s.header.Get(name)
		if strings.HasPrefix(name, "X-Ms-") {
			name = strings.ToLower(name)
		}
		fmt.Fprintf(&text, "%s: %s\r\n", name, value)
	}
	fmt.Fprintf(&text, "Content-Length: %d\r\n\r\n%s", s.body.Len(), s.body.Bytes())
	_, err = text.WriteTo(part)
	return err
}
