package campaign

import (
	"bytes"
	"encoding/json"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Property is the name of the desired property with the offer, and of the reported property with
// the answer.
const Property = "gemelloUpdate"

// MaxDetail is the largest number of bytes that are kept of an answer's detail.
const MaxDetail = 1 << 10

// PathPrefix precedes the device ID in a download path.
const PathPrefix = "/DEFAULT/controller/v1/"

// maxPath is the longest download path that Zephyr's hawkBit client accepts.
const maxPath = 199

// Offer is the latest offer that a device has had.
type Offer struct {
	ID       int64     `json:"id"`
	Campaign string    `json:"campaign"`
	Image    Image     `json:"image"`
	URL      string    `json:"url"`
	Status   RowStatus `json:"status"` // of the device's row; waiting after a halt withdrew the offer
	Detail   string    `json:"detail,omitempty"`
	// Cancelling says that the campaign is cancelled, and that the device has neither confirmed
	// nor rejected the cancellation.
	Cancelling bool `json:"cancelling,omitempty"`
	Confirming bool `json:"confirming,omitempty"` // as in the device's row
}

// Open reports whether the device may download and install the image. It is false for nil.
func (o *Offer) Open() bool { return o != nil && o.Status.Open() && !o.Confirming }

// NewOffer returns the campaign's offer to a device.
func (c *Campaign) NewOffer(deviceID string, id int64) Offer {
	return Offer{
		ID: id, Campaign: c.ID, Image: c.Image, Status: RowOffered,
		URL: strings.TrimSuffix(c.BaseURL, "/") + DownloadPath(deviceID, id, c.Image.FileName),
	}
}

// Desired is the value of the desired property.
type Desired struct {
	ID        int64  `json:"id"`
	Name      string `json:"name"`
	Version   string `json:"version"`
	URL       string `json:"url"`
	Size      int64  `json:"size"`
	SHA256    string `json:"sha256"`
	Signature []byte `json:"signature,omitempty"`
}

// Desired returns the offer as the device sees it in its twin.
func (o *Offer) Desired() Desired {
	return Desired{o.ID, o.Image.Name, o.Image.Version, o.URL, o.Image.Size, o.Image.SHA256, o.Image.Signature}
}

// NextOfferID returns the ID of the offer that follows a device's last offer, or 0 for none. IDs
// follow the clock, so they also grow for a device that was deleted or restored from a backup.
func NextOfferID(last int64, at time.Time) int64 {
	const year2020 = 1577836800
	return max(last+1, min(at.Unix()-year2020, math.MaxInt32/8*7)) // the cap leaves room for last+1
}

// DownloadPath returns the escaped path from which a device downloads the image of an offer. The
// start of the file name is dropped as far as needed to keep the path under 200 bytes.
func DownloadPath(deviceID string, offerID int64, fileName string) string {
	dir := PathPrefix + url.PathEscape(deviceID) + "/softwaremodules/" + strconv.FormatInt(offerID, 10) + "/artifacts/"
	for i := range fileName {
		if name := url.PathEscape(fileName[i:]); len(dir)+len(name) <= maxPath && strings.Trim(name, ".") != "" {
			return dir + name
		}
	}
	return dir + "f"
}

// Statuses of an Answer that only DDI has. They answer a cancellation.
const (
	CancelConfirmed = RowCancelled
	CancelRejected  = RowStatus("cancel-rejected")
)

// Answer is what a device reports about an offer.
type Answer struct {
	ID      int64  `json:"id"`
	Version string `json:"version,omitempty"`
	// Status is RowInstalling, RowSucceeded or RowFailed. A KindAnswer record can also have
	// CancelConfirmed or CancelRejected.
	Status RowStatus `json:"status"`
	Detail string    `json:"detail,omitempty"`
}

// CutDetail returns the first MaxDetail bytes of a detail, without a partial character.
func CutDetail(detail string) string { return cut(detail, MaxDetail) }

// MayAnswer reports whether a patch of reported properties can contain an answer. It is much
// cheaper than ParseAnswer.
func MayAnswer(patch []byte) bool {
	return bytes.Contains(patch, []byte(Property)) || bytes.Contains(patch, []byte(`\u00`))
}

// ParseAnswer finds the answer in a patch of reported properties. It reports false unless the patch
// sets a valid status. The ID is 0 if the patch leaves the ID as it is, and -1 if the ID is invalid.
func ParseAnswer(patch []byte) (Answer, bool) {
	// Maps match names exactly, as twins do. Struct fields would ignore case.
	var properties, members map[string]json.RawMessage
	if json.Unmarshal(patch, &properties) != nil || json.Unmarshal(properties[Property], &members) != nil {
		return Answer{}, false
	}
	a := Answer{Status: RowStatus(text(members["status"])), Version: text(members["version"]), Detail: CutDetail(text(members["detail"]))}
	if id, ok := members["id"]; ok {
		a.ID = -1
		if n, err := strconv.ParseFloat(text(id), 64); err == nil && n >= 1 && n <= math.MaxInt32 && n == math.Trunc(n) {
			a.ID = int64(n)
		}
	}
	return a, a.Status == RowInstalling || a.Status == RowSucceeded || a.Status == RowFailed
}

// text returns the content of a JSON string, nothing for null, and the JSON of any other value.
func text(value json.RawMessage) string {
	var s string
	if json.Unmarshal(value, &s) != nil {
		return string(value)
	}
	return s
}

// Apply changes an open row by the device's answer to its offer, and reports whether the row
// changed. A repeated answer changes nothing.
func (r *Row) Apply(a Answer, at time.Time) bool {
	if !r.Status.Open() || a.ID != r.OfferID || a.Status == r.Status || r.Confirming && a.Status != RowFailed {
		return false
	}
	switch a.Status {
	case RowInstalling:
	case RowSucceeded, RowFailed:
		r.Ended = at
	default:
		return false
	}
	if r.Began.IsZero() {
		r.Began = at
	}
	r.Status, r.Detail, r.Confirming = a.Status, CutDetail(a.Detail), false
	return true
}

// End gives the row a final status that the hub has decided.
func (r *Row) End(s RowStatus, reason string, at time.Time) {
	r.Status, r.Detail, r.Ended, r.Confirming = s, CutDetail(reason), at, false
}
