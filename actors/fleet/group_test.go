package fleet

import "testing"

func TestGroupsCannotUseUpTheHubsJobs(t *testing.T) {
	for _, tt := range []struct {
		counts            groupCounts
		group             string
		mayCreate, mayRun bool
	}{
		{groupCounts{"": 60}, "a", true, true},
		{groupCounts{"a": maxRunningInGroup}, "a", true, false},
		{groupCounts{"a": maxRunningInGroup}, "b", true, true},
		{groupCounts{"a": maxActiveInGroup}, "a", false, false},
		{groupCounts{"a": 20, "b": 20, "c": 10}, "d", false, false},
		{groupCounts{"a": 20, "b": 20, "c": 10}, "", true, true},
	} {
		if err := tt.counts.checkShare(tt.group, "jobs"); (err == nil) != tt.mayCreate || tt.counts.mayRun(tt.group) != tt.mayRun {
			t.Errorf("%q beside %v: %v, and may run: %v", tt.group, tt.counts, err, tt.counts.mayRun(tt.group))
		}
	}
}
