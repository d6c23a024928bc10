package recorder

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
)

// merge says which files become one file of a level.
type merge struct {
	inputs []manifest.File
	level  manifest.Level

	// rewrites says that even a single input is written again.
	rewrites bool
}

// firstMerges returns the first merges, as many as one commit takes. Each commit writes the whole manifest, so a
// commit for each small day would cost more than the merges.
func firstMerges(plans []merge) []merge {
	const enoughRows = 1 << 20

	var rows int64
	for i, plan := range plans {
		if rows >= enoughRows || i == maxFanIn {
			return plans[:i]
		}
		rows += sumOfRows(plan.inputs)
	}
	return plans
}

func sumOfRows(files []manifest.File) (rows int64) {
	for i := range files {
		rows += files[i].Rows
	}
	return rows
}

// planMerge returns the next merge, or false if none is due. All records before the time through
// have been copied, and the next copy may have more rows for the days in filling. With force,
// every day counts as finished.
//
// A row is rewritten at most twice: into a file of its hour, and into a file of its day. An hour or a
// day that is too large for one merge gets several files, each for a part of its time.
func (o *Options) planMerge(m *manifest.Manifest, through, uptime int64, filling []int64, force bool) (merge, bool) {
	var open []manifest.File
	finishedAt := map[int64]int64{} // by day, the manifest at which its first final file was begun
	for _, f := range m.Files {
		// Each import merges what it needs to, and periods.go has the plans for the rows of windows.
		if f.Imported != 0 || f.Labels.Labeled > 0 {
			continue
		}
		if f.Level != manifest.Final {
			if !f.Damaged {
				open = append(open, f)
			}
		} else if name, _ := manifest.ParseFileName(f.Name); finishedAt[f.Day] == 0 || name.Number < finishedAt[f.Day] {
			finishedAt[f.Day] = name.Number
		}
	}
	slices.SortStableFunc(open, func(a, b manifest.File) int { return cmp.Compare(o.dateOf(&a), o.dateOf(&b)) })
	for _, day := range runs(open, func(f *manifest.File) int64 { return f.Day }) {
		if start := day[0].Day; force || o.isFinished(start, through) {
			inputs, full := o.firstInputs(day)
			// Rows that arrive for a finished day wait for a day, so that they do not each get a file.
			waited := slices.ContainsFunc(day, func(f manifest.File) bool {
				name, _ := manifest.ParseFileName(f.Name)
				return finishedAt[start] == 0 || name.Number < finishedAt[start] || uptime-f.Uptime >= o.Day.Milliseconds()
			})
			// A backlog with old timestamps would otherwise leave a final file for each copy.
			if force || full || waited && !slices.Contains(filling, start) {
				return merge{inputs: inputs, level: manifest.Final}, true
			}
			continue
		}
		if plan, due := o.planHour(day, through); due {
			return plan, true
		}
	}
	return merge{}, false
}

// isFinished reports whether a day is over for a source whose records before a time have been copied.
func (o *Options) isFinished(day, through int64) bool {
	// The margin is for records that are in flight at midnight, and for the results of the last windows.
	margin := o.Hour.Milliseconds() / 6
	return through >= day+o.Day.Milliseconds()+margin
}

// planHour returns the next merge within a day that is not finished. The day's files are ordered by their dates.
func (o *Options) planHour(day []manifest.File, through int64) (merge, bool) {
	copied := slices.DeleteFunc(day, func(f manifest.File) bool { return f.Level != manifest.Copied })
	hourOf := func(f *manifest.File) int64 { return floor(o.dateOf(f), o.Hour) }

	for _, hour := range runs(copied, hourOf) {
		over := through >= hourOf(&hour[0])+o.Hour.Milliseconds()
		for len(hour) > 0 {
			inputs, full := o.firstInputs(hour)
			if len(inputs) > 1 && (full || over) {
				return merge{inputs: inputs, level: manifest.Hourly}, true
			}
			hour = hour[len(inputs):]
		}
	}
	return merge{}, false
}

// firstInputs returns the first files, as many as one merge takes, and whether others remain.
func (o *Options) firstInputs(files []manifest.File) (inputs []manifest.File, full bool) {
	n, bytes := 1, files[0].Bytes
	for ; n < min(len(files), maxFanIn) && bytes+files[n].Bytes <= o.mergedBytes(); n++ {
		bytes += files[n].Bytes
	}
	return files[:n], n < len(files)
}

// runs splits files wherever the key changes.
func runs(files []manifest.File, key func(*manifest.File) int64) (all [][]manifest.File) {
	for len(files) > 0 {
		n := 1
		for n < len(files) && key(&files[n]) == key(&files[0]) {
			n++
		}
		all, files = append(all, files[:n]), files[n:]
	}
	return all
}

// planExpiry returns the files of m that must go, with the reason for each. others are the manifests
// of the other sources, which share the size limit and delete their own files.
//
// At the limit, the largest source loses its oldest file, until the rest fits. Taking the oldest files
// of all sources would let one busy source delete the long history of a small source.
func (o *Options) planExpiry(m *manifest.Manifest, others []*manifest.Manifest, keep, now, uptime int64) map[string]manifest.Cause {
	expired := map[string]manifest.Cause{}
	own := &holding{source: m.Source}
	for i := range m.Files {
		// Both ages must agree, or a clock that is set ahead would delete the whole history.
		if f := &m.Files[i]; keep > 0 && now-o.dateOf(f) > keep && uptime-f.Uptime > keep {
			expired[f.Name] = manifest.Expired
		} else {
			own.add(f)
		}
	}
	all, total := []*holding{own}, own.bytes
	for _, other := range others {
		h := &holding{source: other.Source}
		for i := range other.Files {
			h.add(&other.Files[i])
		}
		all, total = append(all, h), total+h.bytes
	}
	for total > o.MaxBytes || len(own.files) > maxFiles {
		h := own
		if len(own.files) <= maxFiles { // ties are broken in the same way in the plans of all sources
			h = slices.MaxFunc(all, func(a, b *holding) int { return cmp.Or(cmp.Compare(a.bytes, b.bytes), cmp.Compare(a.source, b.source)) })
		}
		f := h.takeOldest(o)
		if total -= f.Bytes; h == own {
			expired[f.Name] = manifest.SizeLimit
		}
	}
	return expired
}

// holding has the files that a plan leaves to a source.
type holding struct {
	source string
	files  []*manifest.File
	bytes  int64
	sorted bool
}

func (h *holding) add(f *manifest.File) { h.files, h.bytes = append(h.files, f), h.bytes+f.Bytes }

func (h *holding) takeOldest(o *Options) *manifest.File {
	if !h.sorted {
		slices.SortFunc(h.files, func(a, b *manifest.File) int {
			return cmp.Or(cmp.Compare(o.dateOf(a), o.dateOf(b)), cmp.Compare(a.Name, b.Name))
		})
	}
	f := h.files[0]
	h.files, h.bytes, h.sorted = h.files[1:], h.bytes-f.Bytes, true
	return f
}
