package pipelinecmd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

const hourlyLitres = "SELECT deviceId, System.Timestamp() AS e, SUM(litres) AS litres INTO hourly FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(hour, 1)"

func TestDelaySetsBothTolerancesAndExcludesThem(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Expect(t, 0, hourlyLitres, "pipeline apply p --late 30s", "set delay to 30s instead of late")
	n.Expect(t, 0, "", "pipeline list", "!out_of_order")
	n.Expect(t, 0, hourlyLitres, "pipeline apply p --delay 30s", "out_of_order changed from 0s to 30s", "!warning")
	n.Expect(t, 0, "", "pipeline show p", "delay 30s")
	n.Expect(t, 2, hourlyLitres, "pipeline apply p --delay 30s --late 5s", "either delay or late")
	n.Expect(t, 2, hourlyLitres, "pipeline apply p --delay 30d", "delay", "less than 21 days")

	const file = "name: p\ndelay: 0s\nquery: " + hourlyLitres
	n.Expect(t, 0, file, "pipeline apply", "delay changed from 30s to 0s", "!late changed")
	n.Expect(t, 2, file+"\nout_of_order: 0s", "pipeline apply", ":2", "either delay or out_of_order")
}

func TestApplyChecksTheSettingRepair(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	const apply = "pipeline apply p --repair "
	n.Expect(t, 1, "SELECT litres INTO o FROM devices", apply+"1d", "no tumbling or hopping window")
	n.Expect(t, 1, hourlyLitres+" GRACE Duration(hour, 1)", apply+"1d --on_late accept", "remove GRACE")
	n.Expect(t, 1, hourlyLitres, apply+"1d --on_late accept", "remove on_late")
	n.Expect(t, 1, hourlyLitres, apply+"1d --arrival read", "remove the setting arrival")
	n.Expect(t, 1, hourlyLitres, apply+"1m --delay 1h", "longer than the delay")
	n.Expect(t, 1, hourlyLitres, apply+"40d", "for only 30d; set history.keep to 41d")
	n.Expect(t, 0, "", "topic list", "!hourly")

	n.Expect(t, 0, hourlyLitres, apply+"30d", "warning: repair is 30d", "set history.keep to 31d")
	n.Expect(t, 0, "", "topic show hourly", "retention 400d", "!Warning")
	n.Expect(t, 0, "", "topic set hourly --retention 7d", `pipeline "p": repair is 30d`, "--retention 31d")
	n.Expect(t, 1, hourlyLitres, apply+"14d", "gemello topic set hourly --retention 15d")
	n.Must(t, "topic", "set", "hourly", "--retention", "15d")
	n.Expect(t, 0, hourlyLitres, apply+"14d", "repair changed from 30d to 14d", "!warning")

	// Without rows, adding the setting puts nothing in doubt.
	n.Expect(t, 0, hourlyLitres, "pipeline apply p --restart", "!outdated")
	n.Expect(t, 0, hourlyLitres, apply+"14d --restart", "!outdated")
}

func TestShortRetentionDoesNotStopAConfiguredPipeline(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "pipelines.yaml")
	if err := os.WriteFile(file, []byte("- name: p\n  repair: 500d\n  query: "+hourlyLitres), 0o600); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, t.TempDir(), "--pipelines", "@"+file)
	n.Expect(t, 0, "", "pipeline show p", "repair 500d")
	n.Expect(t, 0, "", "topic show hourly", "retention 564d")
}

func TestAPipelineHasTheNameOfItsFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "litres.yaml")
	if err := os.WriteFile(file, []byte("query: "+hourlyLitres), 0o600); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "pipeline", "apply", "-f", file)
	n.Must(t, "pipeline", "show", "litres")
	n.Expect(t, 2, "query: "+hourlyLitres, "pipeline apply", "name")
}
