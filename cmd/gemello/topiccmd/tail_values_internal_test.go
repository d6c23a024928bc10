package topiccmd

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func TestTailValuesReportsSkippedRecordsOnStandardError(t *testing.T) {
	var stdout, stderr strings.Builder
	f := &cli.AdminFlags{App: &cli.App{Stdout: &stdout, Stderr: &stderr}}
	if err := printRecord(f, []byte(`{"skipped":7}`), true); err != nil || stdout.Len() > 0 || stderr.String() != "gemello: skipped 7 records\n" {
		t.Errorf("error %v, stdout %q, stderr %q", err, stdout.String(), stderr.String())
	}
}
