package files

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/gemello/gemello/persistence/files/store"
)

// dotSegment finds "." or ".." as a whole segment, in any spelling that a URL parser or a blob
// service may resolve: backslashes count as slashes, and both may be percent-encoded, as may dots.
// Parsers also strip spaces from the end of a URL, and end its path at "?" or "#".
var dotSegment = regexp.MustCompile(`(?i)(^|[/\\]|%2f|%5c)(\.|%2e){1,2}([/\\?#]|%2f|%5c| *$)`)

// CheckName says whether a device may upload a file under a name, which begins with its id. The
// error wraps store.ErrName.
func (f *Files) CheckName(name string) error {
	if strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("%w: the file name %.200q must not contain control characters", store.ErrName, name)
	}
	// A service that follows the notice of d1/../d2/x would get the file of d2.
	if dotSegment.MatchString(name) {
		return fmt.Errorf(`%w: the file name %.200q must not contain the path segment "." or ".."`, store.ErrName, name)
	}
	if f.remote != nil {
		return f.ref(name).Check()
	}
	return f.ref(name).CheckNew()
}
