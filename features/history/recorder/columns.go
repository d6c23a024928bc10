package recorder

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
)

// planChecks returns the next final files whose columns may not be those that a new file would get.
func (s *session) planChecks(m *manifest.Manifest) []manifest.File {
	files := slices.DeleteFunc(slices.Clone(m.Files), s.isChecked())
	if len(files) > 0 {
		files, _ = s.o.firstInputs(files)
	}
	return files
}

// isChecked returns a test for the files that need no check. A file that is not final gets its check when it is.
func (s *session) isChecked() func(manifest.File) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	retyped := s.fields.Retyped()
	return func(f manifest.File) bool { return f.Checked > retyped || f.Level != manifest.Final || f.Damaged }
}

// checkColumns writes those of some files again that other programs could not read together with a new file. number is
// that of the current manifest.
func (s *session) checkColumns(ctx context.Context, number int64, files []manifest.File) error {
	var plans []merge
	for _, f := range files {
		isOutdated, err := s.hasOutdatedColumns(ctx, f)
		if err != nil {
			return s.setAside(ctx, files, err)
		}
		if isOutdated {
			plans = append(plans, merge{inputs: []manifest.File{f}, level: f.Level, rewrites: true})
		}
	}
	if len(plans) > 0 {
		return s.merge(ctx, firstMerges(plans)...)
	}

	return s.commit(ctx, func(m *manifest.Manifest) {
		for i := range m.Files {
			if slices.Contains(files, m.Files[i]) {
				m.Files[i].Checked = number
			}
		}
	})
}

func (s *session) hasOutdatedColumns(ctx context.Context, f manifest.File) (bool, error) {
	file, stored, err := s.openFile(ctx, f)
	if err != nil {
		return false, err
	}
	defer stored.Close()

	s.mu.Lock()
	hasEarlierType := s.fields.Contradicts(file.Fields())
	s.mu.Unlock()

	lacksLabels := s.source != history.Devices && f.Labels.Records() == 0
	if !hasEarlierType && !lacksLabels && file.HasMeasured() {
		return false, nil
	}

	// New columns take space, and must not push the oldest rows out of a history that is nearly full.
	current, _ := s.manifests()
	return hasEarlierType || s.totalBytes(ctx, current)+f.Bytes <= s.o.MaxBytes-s.o.MaxBytes/8, nil
}
