package draft

import (
	"regexp"
	"strings"

	"github.com/gemello/gemello/sql"
)

// Component is the expression for the Plug and Play component that sent a message.
const Component = "GetMetadataPropertyValue(devices, 'IoTHub.InterfaceName')"

var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// Quote returns a text as a SQL string.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Below returns the expression for a path below a record, such as $twin.
func Below(record string, path ...string) string {
	for _, name := range path {
		record += "." + identifier(name)
	}
	return record
}

// Member returns the expression for a path in a message.
func Member(path ...string) string {
	first := path[0]
	// Before a dot, SQL takes these names for the source and for the prefix of System.Timestamp.
	// A driver warns that tags may mean the twin.
	taken := len(path) > 1 && (strings.EqualFold(first, sql.DevicesSource) || strings.EqualFold(first, "system") || strings.EqualFold(first, "tags"))
	if !taken && !sql.IsBuiltin(first) {
		for _, text := range []string{identifier(first), bracketed(first)} { // a keyword needs brackets
			if x, err := sql.CompileExpression(text, sql.DevicesSource, sql.AsReading); err == nil && x.Member() == first {
				return Below(text, path[1:]...)
			}
		}
	}
	return Below("payload", path...)
}

func identifier(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return bracketed(name)
}

func bracketed(name string) string { return "[" + strings.ReplaceAll(name, "]", "]]") + "]" }
