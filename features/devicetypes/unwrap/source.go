package unwrap

import (
	"regexp"
	"slices"
)

var (
	// Strings are matched too, so that the slashes of a URL begin no comment.
	stringOrComment = regexp.MustCompile(`("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\\.)|//.*|/\*(?s:.*?)\*/`)
	// The group matches the argument of a call that loads a table or copies an object.
	parseCall    = regexp.MustCompile(`JSON\s*(?:\.\s*parse\b|\[.parse.\])(\s*\(\s*(?:JSON\.stringify|["'\x60]\s*[\[{]))?`)
	makesText    = regexp.MustCompile(`fromCharCode|fromCodePoint|Buffer|decodeURI|unescape`)
	namesFrame   = regexp.MustCompile(`frm_payload`)
	readsMembers = regexp.MustCompile(`uplink_message|end_device_ids|decoded_payload|rxInfo|objectJSON|\.object\b|\batob\(|64\w*\(.{0,40}\.data\b|,\s*.base64.\s*\)|xyz0123456789\+/`)
	readsFrame   = regexp.MustCompile(`input\.fPort|(?i:bytes)\[[1-9]|\.readU?Int|<<`)
)

// ParsesJSON reports whether the source of a decoder shows that the decoder takes a network server's JSON
// apart itself. Trying both inputs is no alternative, because a codec makes numbers of any bytes.
//
// A call of JSON.parse proves little, because some devices send JSON in their frames. Unless such a decoder
// names the members of an uplink, the answer is not sure, and depends on whether it also reads binary values.
func ParsesJSON(code string) (parses, sure bool) {
	code = stringOrComment.ReplaceAllString(code, "$1")
	calls := slices.ContainsFunc(parseCall.FindAllStringSubmatch(code, -1), func(call []string) bool { return call[1] == "" })
	switch {
	case !makesText.MatchString(code):
		return false, true
	case namesFrame.MatchString(code), calls && readsMembers.MatchString(code):
		return true, true
	}
	return calls && !readsFrame.MatchString(code), !calls
}
