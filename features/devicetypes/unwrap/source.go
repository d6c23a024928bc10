package unwrap

import (
	"regexp"
	"slices"
)

var (
	// Strings are matched too, so that the slashes of a URL begin no comment.
	stringOrComment = regexp.MustCompile(`("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\\.)|//.*|/\*(?s:.*?)\*/`)
	// The group matches the argument of a call that loads a table or copies an object.
	parseCall    = regexp.MustCompile(`JSON\s*(?:\.\s*parse\b|\[.parse.\])(\s*\(\s*(?:JSON\.stringify|["'\x60]\s*[\[{]))?|=\s*JSON\s*[;,\n]`)
	makesText    = regexp.MustCompile(`fromCharCode|fromCodePoint|Buffer|decodeURI|unescape`)
	namesFrame   = regexp.MustCompile(`frm_payload|uplink_message|\b(?:payload_raw|payload_hex|PayloadData)\\?"|["'/]decoded_payload|(?:['/\x60]"|"\\")(?:data|payload|object)\\?"`)
	readsMembers = regexp.MustCompile(`uplink_message|end_device_ids|decoded_payload|rxInfo|objectJSON|\.object\b|\batob\(|64\w*\(.{0,40}\.data\b|,\s*.base64.\s*\)|xyz0123456789\+/`)
	readsFrame   = regexp.MustCompile(`input\.fPort|(?i:bytes)\[[1-9]|\.readU?Int|<<`)
	// The first group matches the variable that gets the result, and the second a call that copies an object.
	parseResult = regexp.MustCompile(`(\w+)\s*=\s*JSON\.parse\(\s*(JSON\.stringify)?`)
	// The group matches the variable whose member is read, unless the member comes straight from JSON.parse.
	frameMember   = regexp.MustCompile(`(?:JSON\.parse\([^;\n]*\)|(\w+))(?:\??\.|\[["'])(?:data|fPort)\b|\{[\w\s,:]*\b(?:data|fPort)\b[\w\s,:]*\}\s*=\s*JSON\.parse`)
	namesProtobuf = regexp.MustCompile(`(?i)varint|wire_?type|protobuf`)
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
	return calls && (!readsFrame.MatchString(code) || readsParsedFrame(code)), !calls
}

// readsParsedFrame reports whether a decoder reads ChirpStack's member data or fPort from a result of JSON.parse.
func readsParsedFrame(code string) bool {
	parsed := map[string]bool{"": true}
	for _, call := range parseResult.FindAllStringSubmatch(code, -1) {
		parsed[call[1]] = call[2] == ""
	}
	return slices.ContainsFunc(frameMember.FindAllStringSubmatch(code, -1), func(read []string) bool { return parsed[read[1]] })
}

// ParsesProtobuf reports whether the source of a decoder shows that the decoder reads Protobuf.
func ParsesProtobuf(code string) bool { return namesProtobuf.MatchString(code) }
