package credential

import (
	"net/url"
	"strings"

	"github.com/gemello/gemello/device"
)

// Named returns the device or module in the token's audience, read in the standard way: decoded
// once, and with its case as it is. [Token.Covers] also accepts other spellings that SDKs use. Ids
// that the audience does not have are empty.
func (t Token) Named() (ref device.Ref) {
	resource, err := url.PathUnescape(t.resource)
	if err != nil {
		return ref
	}
	if _, rest, ok := strings.Cut(resource, "://"); ok {
		resource = rest
	}
	segments := strings.Split(resource, "/") // host, "devices", id, "modules", id
	if len(segments) > 2 {
		ref.Device = segments[2]
	}
	if len(segments) > 4 {
		ref.Module = segments[4]
	}
	return ref
}
