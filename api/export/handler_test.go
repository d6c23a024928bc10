package export

import (
	"net/url"
	"testing"
)

func TestAnExportRefusesAConditionOnTheLabelOfRows(t *testing.T) {
	for condition, isRefused := range map[string]bool{
		"$STATE = 'final'": true, "$start > '2030-01-01'": true, "n > 1 AND $End IS NULL": true,
		"state = '$state'": false, "a.$state = 1": false, "a.$end = 1": false, "'": false,
	} {
		_, err := parseRequest("daily", url.Values{"format": {"csv"}, "where": {condition}})
		if (err != nil) != isRefused {
			t.Errorf("%s: got the error %v", condition, err)
		}
	}
}
