package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestTheFilesOfAResultTopicFollowTheTopic(t *testing.T) {
	slowInParallel(t)
	c := historyConfig(t)
	n := startRepairNode(t, "a", c, nil)
	n.Device("d")
	n.applySum("hourly", "n", "devices", "hour")
	n.sendLate(3, 1)
	n.sendLate(4, 2)
	n.awaitSum("hourly", 3)

	folder := filepath.Join(c.Data, "history", "topics", "hourly")
	finished := func() []string {
		files, _ := filepath.Glob(filepath.Join(folder, "date=*", "*.parquet"))
		return files
	}
	merge := func() statusapi.Status {
		return wiretest.AnswerOf[statusapi.Status](n.Node, "POST", "/history/flush?merge=true", "")
	}
	wantMirror := func(when string) {
		t.Helper()
		s := merge()
		if s.Results.Topics != 1 || s.Results.Rows != 2 || len(finished()) != 1 || len(s.Problems) > 0 {
			t.Fatalf("%s, the files are %v, and the status is %+v", when, finished(), s)
		}
		if len(s.Sources) != 1 || s.Bytes != s.Sources[0].Bytes {
			t.Errorf("%s, the results count as a history: %+v", when, s)
		}
		n.awaitSum("hourly", 3)
	}
	wantMirror("at first")

	if err := os.Remove(finished()[0]); err != nil {
		t.Fatal(err)
	}
	wantMirror("after the loss of a file")

	if err := os.RemoveAll(folder); err != nil {
		t.Fatal(err)
	}
	wantMirror("after the loss of the folder")

	n.Must("PATCH", "/topics/hourly", `{"history":"30d"}`)
	if s := merge(); s.Results.Topics != 0 || len(s.Sources) != 2 || s.Sources[1].Rows != 2 {
		t.Errorf("with a history, the status is %+v", s)
	}
	n.awaitSum("hourly", 3)

	n.Must("PATCH", "/topics/hourly", `{"history":"off"}`)
	hubtest.Eventually(t, "the return of the mirror", func() bool { return merge().Results.Rows == 2 })

	// The topic outlasts its pipeline, and so do its files.
	n.Must("DELETE", "/pipelines/hourly", "")
	wantMirror("without the pipeline")

	n.Must("DELETE", "/topics/hourly", "")
	hubtest.Eventually(t, "the end of the files", func() bool {
		return merge().Results.Topics == 0 && len(parquetFiles(t, folder)) == 0
	})
}
