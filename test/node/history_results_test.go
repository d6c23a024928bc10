package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/parquet-go/parquet-go"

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

	manifests, _ := filepath.Glob(filepath.Join(folder, "_manifests", "*"))
	for _, name := range manifests {
		if err := os.WriteFile(name, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	wantMirror("after damage to the manifests")

	if err := os.RemoveAll(filepath.Join(folder, "_manifests")); err != nil {
		t.Fatal(err)
	}
	wantMirror("after the loss of the manifests")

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

func TestAnEditChangesTheTypeOfAColumnInTheFiles(t *testing.T) {
	slowInParallel(t)
	c := historyConfig(t)
	n := startRepairNode(t, "a", c, nil)
	n.Device("d")

	apply := func(expression string) {
		query := "SELECT deviceId, " + expression + " AS n INTO hourly FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(hour, 1)"
		n.Must("PUT", "/pipelines/hourly", fmt.Sprintf(`{"query":%q,"delay":"1s","repair":"5d"}`, query))
	}
	currentRows := func() string {
		n.Must("POST", "/history/flush?merge=true", "")
		files, _ := filepath.Glob(filepath.Join(c.Data, "history", "topics", "hourly", "date=*", "*.parquet"))

		var text string
		for _, file := range files {
			rows, _ := parquet.ReadFile[any](file) // a merge may have replaced the file
			for _, r := range rows {
				if row := r.(map[string]any); row["current"] == true {
					text += fmt.Sprintf("%#v", row["fields"].(map[string]any)["n"])
				}
			}
		}
		return text
	}

	apply("AVG(n) / 2")
	n.sendLate(3, 5)
	hubtest.Eventually(t, "the number", func() bool { return currentRows() == "2.5" })

	apply("CONCAT('n', MAX(n))")
	n.requestRepair("hourly")
	hubtest.Eventually(t, "the text", func() bool { return currentRows() == `"n5"` })
}
