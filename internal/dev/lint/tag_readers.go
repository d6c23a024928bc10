package lint

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var compilerCall = regexp.MustCompile(`\b((query|group)\.Parse(With|Condition|Target|Route|EdgeRoute)?|(sql|past|pipelines)\.Compile\w*|twins\.ParseSelector)\(`)

const (
	// withTagSource are the packages whose stored conditions and queries a groups.Source lists.
	withTagSource = `actors/fleet actors/partition/devices actors/partition/pipelines actors/partition/twins actors/queries
		actors/streams actors/streams/catalog api api/access device/campaign device/group features/alarms/conditions features/alarms/fleet
		features/dashboards/definition features/devicetypes/driver features/pubsub/rights features/pubsub/rules features/updates/campaignapi
		hub hub/config hub/groups`
	// withoutStoredTags are the packages that store nothing of what they compile, or only the routes of edge
	// gateways, which never receive tags.
	withoutStoredTags = `actors/backup actors/migration actors/partition/trial actors/streams/inspect sql/past api/conditions api/ingroup cmd/cases cmd/folder/kinds device/resource edge/routes
		cmd/gemello/accesscmd cmd/gemello/devicecmd cmd/gemello/pipelinecmd hub/pipelineadmin
		features/alarms features/dashboards/dashboardapi features/dashboards/panels features/gateways/deployments
		features/devicetypes/advice features/devicetypes/draft features/devicetypes/typeapi
		features/gateways/edgeadmin features/gateways/edgeapi features/history/historyapi
		features/postgres/catalog features/postgres/session features/problems features/repair/graph hub/topicread sql/fields sql/past/recompute`
)

// TagReaders finds the packages that compile conditions or queries, and have not declared whether they store
// any. A limited operator could change the tags that such a package reads.
func TagReaders(t *Tree) (findings []string) {
	declared := strings.Fields(withTagSource + " " + withoutStoredTags)
	for _, f := range t.Files {
		if f.Test || slices.Contains(declared, f.Package) || !bytes.Contains(f.Source, []byte(".Parse")) && !bytes.Contains(f.Source, []byte(".Compile")) {
			continue
		}
		if compilerCall.Match(f.Source) {
			findings = append(findings, fmt.Sprintf("%s compiles a condition or query; if the hub stores it, add a source to hub.Hooks.TagReaders; then list the package in internal/dev/lint/tag_readers.go", f.Path))
		}
	}
	return findings
}
