package settings

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestEveryDocumentedSettingHasARepartitionRule(t *testing.T) {
	page, err := os.ReadFile("../../docs/internals/formats/settings.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n## Keys")
	table, _, _ = strings.Cut(table, "\n## ")
	rows := regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(table, -1)
	if len(rows) < 30 {
		t.Fatalf("the table of keys has only %d rows", len(rows))
	}
	for _, row := range rows {
		for key := range strings.SplitSeq(row[1], "`, `") {
			if CheckRepartition(key) != nil {
				t.Errorf("add the setting %s to CheckRepartition, or to OfTheLog if it has offsets or partition numbers", key)
			}
		}
	}
}

func TestARepartitionLimitsTheShuffleOfEarlierPipelines(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{Pipeline + "p", `{"name":"p"}`, `{"name":"p","shufflePartitions":8}`},
		{Pipeline + "p", `{"shufflePartitions":32}`, `{"shufflePartitions":32}`},
		{Sink + "s", `{}`, `{}`},
	} {
		if got := string(Repartitioned(c.key, []byte(c.value))); got != c.want {
			t.Errorf("%s becomes %s, want %s", c.value, got, c.want)
		}
	}
}
