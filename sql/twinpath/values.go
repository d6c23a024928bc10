package twinpath

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"math"
)

// Values returns the values of a twin at the paths of a scanner's twin columns, and the size of their JSON.
// The values do not refer to the twin. If the twin is nil, they are NULL.
func Values(twin *device.Twin, paths [][]string) (values []windows.Value, size int) {
	for _, path := range paths {
		text := AppendJSON(nil, twin, path)
		v, _ := jsontext.Parse(text) // a twin is valid JSON
		values, size = append(values, v), size+len(text)
	}
	return values, size
}

// AppendJSON appends the JSON value at a path. As in routes, a name in another case matches if no
// member has exactly that name.
func AppendJSON(dst []byte, twin *device.Twin, path []string) []byte {
	var v device.View
	switch {
	case twin == nil:
	case IsDated(path):
		return appendTimeline(dst, twin.PastTags(math.MaxInt64), path[1:])
	case len(path) == 0:
		dst = twin.Tags.Members().AppendJSON(append(dst, `{"tags":`...))
		return append(AppendJSON(append(dst, `,"properties":`...), twin, []string{"properties"}), '}')
	case path[0] == "tags":
		v, path = twin.Tags.Members(), path[1:]
	case len(path) == 1:
		dst = twin.Desired.View().AppendJSON(append(dst, `{"desired":`...))
		return append(twin.Reported.View().AppendJSON(append(dst, `,"reported":`...)), '}')
	case path[1] == "desired":
		v, path = twin.Desired.View(), path[2:]
	default:
		v, path = twin.Reported.View(), path[2:]
	}
	for i, name := range path {
		var text string
		if v, text = v.Member(name, true); text != "" && i == len(path)-1 {
			return append(dst, text...)
		}
	}
	return v.AppendJSON(dst)
}
