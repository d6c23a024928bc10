package fields

import (
	"regexp"
	"strings"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// noMember is not valid UTF-8, so only a query that takes the whole payload reads a member with this name.
const noMember = "\xff"

// Links returns the topics and the top-level payload fields that the queries of a script read. Each link is a copy
// of at, which says where the script is. The queries can also be the plans of a query over the past.
func Links(script string, queries []*sql.Query, at resource.Link) (links []resource.Link) {
	if leaves := sql.Leaves(queries); len(leaves) == 1 && leaves[0].FromDevices && leaves[0].Where != nil && at.Devices == "" {
		if where, _, err := syntax.ParseExpr(leaves[0].Where.String()); err == nil {
			at.Devices = strings.Join(tagTests(where), " AND ")
		}
	}
	seen := map[[2]string]bool{}
	add := func(source string, fromDevices bool, field string, line int) {
		if fromDevices {
			source = resource.Devices
		}
		key := [2]string{source, strings.ToLower(field)}
		if seen[key] || source == syntax.TwinsSource {
			return
		}
		seen[key] = true
		at.Ref = resource.Topic.Named(source)
		at.Field, at.Line = field, line
		links = append(links, at)
	}
	for _, q := range sql.Leaves(queries) {
		add(q.Source, q.FromDevices, "", q.SourcePos.Line)
		if q.ReadsMember(noMember) {
			add(q.Source, q.FromDevices, resource.AnyField, q.SourcePos.Line)
		}
	}
	for _, ref := range sql.FieldReferences(script, queries) {
		for _, f := range ref.Fields {
			add(f.Source, f.FromDevices, f.Path[0], ref.Line)
		}
	}
	return links
}

// tagTest matches a comparison whose group means the same in a device query. For a new reading, $tags has the
// present tags.
var tagTest = regexp.MustCompile(`^(?:\w+\.)?\$(?:twin\.)?(tags[.\w]+ = '[^'\\]*')$`)

// tagTests returns the values of tags that a SQL condition requires, as conditions of a device query.
func tagTests(x syntax.Expr) []string {
	if and, ok := x.(*syntax.BinaryExpr); ok && and.Op == "AND" {
		return append(tagTests(and.X), tagTests(and.Y)...)
	}
	if match := tagTest.FindStringSubmatch(syntax.PrintExpr(x)); match != nil {
		return match[1:]
	}
	return nil
}
