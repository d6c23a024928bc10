package foldercmd

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/cmd/cases"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/sql/pipeline"
)

// runCases runs the test cases of a folder, and returns how many have passed. It prints the differences to w, and
// adds an error to the folder for each case that fails.
func runCases(ctx context.Context, f *folder.Folder, w io.Writer) (passed int) {
	fixed := f.ForTests()
	if len(fixed.Errors) > 0 {
		f.Errors = fixed.Errors
		return 0
	}
	if len(f.Cases) == 0 {
		return 0
	}

	tested := testedParts(fixed)
	for _, name := range f.Cases {
		list, err := tested.Load(filepath.Join(f.Dir, name))
		if err != nil {
			f.Errors = append(f.Errors, err)
		}
		for _, c := range list {
			var text strings.Builder
			o := c.RunContext(ctx, cases.Options{})
			for _, warning := range o.Warnings() {
				fmt.Fprintf(&text, "%s: warning: %s\n", c, strings.TrimPrefix(warning, c.File+": "))
			}
			_ = o.Print(&text) // a Builder does not fail
			fmt.Fprint(w, printable.Lines(f.Hide(text.String())))
			if o.Passed() {
				passed++
			} else {
				f.Errors = append(f.Errors, fmt.Errorf("%s:%d: the test case fails, as shown above; if it depends on a variable, give the value under test_variables in hub.yaml", c.File, o.Line))
			}
		}
	}
	return passed
}

func testedParts(f *folder.Folder) *cases.Folder {
	tested := &cases.Folder{Dir: f.Dir, FS: f.FS, Types: &catalog.Set{}}
	for _, item := range f.Items {
		switch d := item.Definition.(type) {
		case *definition.Type:
			e := &catalog.Entry{Stored: catalog.Stored{Type: *d}}
			e.Compiled, e.Err = driver.Compile(d)
			tested.Types = tested.Types.With(e)
		case *pipeline.Definition:
			tested.Pipelines = append(tested.Pipelines, d)
		case *config.EnrichmentConfig:
			tested.Routing.Enrichments = append(tested.Routing.Enrichments, devices.Enrichment(*d))
		case *alarm.Rule:
			tested.Rules = append(tested.Rules, replay.Options{Rule: *d})
		}
	}
	return tested
}
