package rest

import (
	"encoding/base64"
	"encoding/xml"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/files/store"
)

// maxResults is how many entries an answer has at most, and when the client doesn't say.
const maxResults = 5000

type xmlName struct {
	Encoded string `xml:",attr,omitempty"`
	Text    string `xml:",chardata"`
}

// nameOf writes a blob's name; one that XML can't hold is escaped and says so.
func nameOf(name string) xmlName {
	for _, r := range name {
		if r < ' ' || r == 0xfffd || r == 0xfffe || r == 0xffff {
			return xmlName{"true", url.PathEscape(name)}
		}
	}
	return xmlName{Text: name}
}

type xmlEntry struct {
	XMLName    xml.Name
	Name       xmlName
	Properties *xmlProperties `xml:",omitempty"`
	Metadata   *xmlMetadata   `xml:",omitempty"`
}

type xmlProperties struct {
	CreationTime       string `xml:"Creation-Time,omitempty"`
	LastModified       string `xml:"Last-Modified"`
	ETag               string `xml:"Etag"`
	ContentLength      *int64 `xml:"Content-Length,omitempty"`
	ContentType        string `xml:"Content-Type,omitempty"`
	ContentEncoding    string `xml:"Content-Encoding,omitempty"`
	ContentLanguage    string `xml:"Content-Language,omitempty"`
	ContentMD5         string `xml:"Content-MD5,omitempty"`
	CacheControl       string `xml:"Cache-Control,omitempty"`
	ContentDisposition string `xml:"Content-Disposition,omitempty"`
	BlobType           string `xml:",omitempty"`
	leaseFields
	copyFields
	ServerEncrypted string `xml:",omitempty"`
}

// xmlMetadata is a map: an element for each name.
type xmlMetadata map[string]string

// elementName matches the metadata names that XML can hold. Stored blobs may have others.
var elementName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// MarshalXML implements xml.Marshaler. It leaves out names that would make the list unreadable.
func (m xmlMetadata) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	if err := e.EncodeToken(start); err != nil {
		return err
	}
	for name, v := range m {
		if !elementName.MatchString(name) {
			continue
		}
		if err := e.EncodeElement(v, xml.StartElement{Name: xml.Name{Local: name}}); err != nil {
			return err
		}
	}
	return e.EncodeToken(start.End())
}

type xmlList struct {
	XMLName         xml.Name `xml:"EnumerationResults"`
	ServiceEndpoint string   `xml:",attr"`
	ContainerName   string   `xml:",attr,omitempty"`
	Prefix          string   `xml:",omitempty"`
	Marker          string   `xml:",omitempty"`
	MaxResults      int      `xml:",omitempty"`
	Delimiter       string   `xml:",omitempty"`
	Blobs           *xmlEntries
	Containers      *xmlEntries
	NextMarker      string
}

type xmlEntries struct{ Entries []xmlEntry }

// results reads maxresults.
func (x *exchange) results() (int, error) {
	text := x.r.URL.Query().Get("maxresults")
	if text == "" {
		return maxResults, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, &failure{400, "OutOfRangeQueryParameterValue", "maxresults must be a positive number"}
	}
	return min(n, maxResults), nil
}

func (x *exchange) listBlobs() error {
	q := x.r.URL.Query()
	most, err := x.results()
	if err != nil {
		return err
	}
	from, err := base64.RawURLEncoding.DecodeString(q.Get("marker"))
	if err != nil {
		return &failure{400, "InvalidQueryParameterValue", "marker must be a value returned by a previous listing"}
	}
	list := store.Query{Container: x.ref.Container, Prefix: q.Get("prefix"), Delimiter: q.Get("delimiter"), From: max(string(from), q.Get("startFrom")), Max: most}
	entries, next, err := x.store.List(x.r.Context(), list)
	if err != nil {
		return err
	}
	answer := xmlList{
		ServiceEndpoint: x.endpoint(), ContainerName: list.Container, Prefix: list.Prefix, Marker: q.Get("marker"), MaxResults: most,
		Delimiter: list.Delimiter, Blobs: &xmlEntries{}, NextMarker: base64.RawURLEncoding.EncodeToString([]byte(next)),
	}
	include := strings.ToLower(strings.Join(q["include"], ","))
	for i := range entries {
		answer.Blobs.Entries = append(answer.Blobs.Entries, x.entryOf(&entries[i], include))
	}
	return x.list(answer)
}

// entryOf describes a blob or a prefix, with the optional details that the include parameter names.
func (x *exchange) entryOf(e *store.Entry, include string) xmlEntry {
	if e.Prefix {
		return xmlEntry{XMLName: xml.Name{Local: "BlobPrefix"}, Name: nameOf(e.Name)}
	}
	entry := xmlEntry{XMLName: xml.Name{Local: "Blob"}, Name: nameOf(e.Name), Properties: &xmlProperties{
		CreationTime: e.Created.Format(http.TimeFormat), LastModified: e.Modified.Format(http.TimeFormat), ETag: e.ETag,
		ContentLength: &e.Size, ContentType: e.ContentType, ContentEncoding: e.ContentEncoding, ContentLanguage: e.ContentLanguage,
		ContentMD5: base64.StdEncoding.EncodeToString(e.ContentMD5), CacheControl: e.CacheControl, ContentDisposition: e.ContentDisposition,
		BlobType: "BlockBlob", leaseFields: x.leaseFields(e.Lease), ServerEncrypted: "false",
	}}
	if strings.Contains(include, "copy") {
		entry.Properties.copyFields = copyFieldsOf(&e.Properties)
	}
	if strings.Contains(include, "metadata") {
		m := xmlMetadata(e.Metadata)
		entry.Metadata = &m
	}
	return entry
}

func (x *exchange) listContainers() error {
	all, err := x.store.Containers()
	if err != nil {
		return err
	}
	q := x.r.URL.Query()
	answer := xmlList{ServiceEndpoint: x.endpoint(), Prefix: q.Get("prefix"), Marker: q.Get("marker"), Containers: &xmlEntries{}}
	most, err := x.results()
	if err != nil {
		return err
	}
	for _, c := range all {
		if !strings.HasPrefix(c.Name, answer.Prefix) || c.Name < answer.Marker {
			continue
		}
		if len(answer.Containers.Entries) == most {
			answer.NextMarker = c.Name
			break
		}
		l, err := x.store.ContainerLease(c.Name)
		if err != nil {
			return err
		}
		answer.Containers.Entries = append(answer.Containers.Entries, xmlEntry{
			XMLName: xml.Name{Local: "Container"}, Name: xmlName{Text: c.Name},
			Properties: &xmlProperties{LastModified: c.Modified.Format(http.TimeFormat), ETag: containerTag(c), leaseFields: x.leaseFields(l)},
		})
	}
	return x.list(answer)
}

func (x *exchange) list(answer xmlList) error {
	body, err := xml.Marshal(answer)
	if err != nil {
		return err
	}
	x.xml(http.StatusOK, body)
	return nil
}

// endpoint is the address of the account, as the client knows it.
func (x *exchange) endpoint() string { return "https://" + x.r.Host + "/" }
