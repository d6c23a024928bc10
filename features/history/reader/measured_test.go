package reader

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func TestOnlyFilesWithTheTimesOfMeasurementAreRead(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: t.TempDir()}), "id")
		rec := recorder.New(recorder.Options{Log: r.log, Hub: "hub", Store: store, Sources: func() []recorder.Source {
			return []recorder.Source{{Name: history.Devices, Mine: true}}
		}})
		defer rec.Close()
		line := func(at int64) string { return fmt.Sprintf("[%d,{}]\n", minute(at)) }
		for _, at := range []int64{-100, -50, 0} { // a file for each
			r.append(message("a", "file", device.HeaderReadings, line(at)), message("a", "", device.HeaderKind, device.KindIdentity))
			must(t, rec.Flush(t.Context()))
			r.minutes.Add(1)
		}
		r.append(message("a", "log", device.HeaderReadings, line(-51)), message("a", "plain"))

		s, err := New(Options{Log: r.log, Hub: "hub", Store: store}).Open(t.Context(), history.Devices, history.Filter{
			From: minute(-66), To: math.MaxInt64, Columns: history.AllColumns, Measured: windows.SpanOfMillis(minute(-60), minute(0)),
		})
		must(t, err)
		defer s.Close()
		var got []string
		must(t, Ordered(t.Context(), s, OrderedOptions{}, func(row *history.Row) error {
			got = append(got, string(row.Body)+string(row.Readings))
			return nil
		}))
		if want := []string{"file" + line(-50), "log" + line(-51), "plain"}; !slices.Equal(got, want) {
			t.Errorf("the rows are %q, want %q", got, want)
		}
		if len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, "sent late") {
			t.Errorf("the warnings are %v", s.Warnings)
		}
	})
}
