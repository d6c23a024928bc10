package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// results are the Go benchmark lines of all files of the report.
type results struct {
	machine, build string
	origins        map[string]string // the build and machine of the files that differ from the rest
	lines          []line
	missing        []error // the figures that were asked for, but are not there
}

type line struct {
	file, name string
	values     map[string]float64 // by unit
}

// readResults fails unless all files are from one build and one machine, except for those that stand alone.
func readResults(root string) (*results, error) {
	r := &results{origins: map[string]string{}}
	for _, b := range benchmarks() {
		file := filepath.Join(root, resultsDir, b.name+".txt")
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		header := regexp.MustCompile(`^machine: (.+)\nbuild: (.+)\n`).FindStringSubmatch(string(text))
		differs := header != nil && r.build != "" && (header[1] != r.machine || header[2] != r.build)

		switch {
		case differs && b.standsAlone():
			r.origins[b.name] = header[2] + ", on " + header[1]
		case differs || header == nil:
			return nil, fmt.Errorf("%s is not from the same machine and build as the other results; run all benchmarks with make report", file)
		default:
			r.machine, r.build = header[1], header[2]
		}

		r.add(b.name, string(text))
	}
	return r, nil
}

// add takes the benchmark lines of a text: a name, a count, and pairs of a value and a unit.
func (r *results) add(file, text string) {
	for one := range strings.Lines(text) {
		fields := strings.Fields(one)
		if len(fields) < 4 || !strings.HasPrefix(fields[0], "Benchmark") {
			continue
		}
		l := line{file, strings.TrimPrefix(fields[0], "Benchmark"), map[string]float64{}}
		for i := 2; i+1 < len(fields); i += 2 {
			if value, err := strconv.ParseFloat(fields[i], 64); err == nil {
				l.values[fields[i+1]] = value
			}
		}
		r.lines = append(r.lines, l)
	}
}

// rounds returns the values of a unit in the lines whose whole name matches a regular expression. Only
// the first file with such lines counts, because a benchmark may repeat an earlier one for comparison.
func (r *results) rounds(name, unit string) (values rounds) {
	pattern := regexp.MustCompile("^(?:" + name + ")$")
	file := ""
	for _, l := range r.lines {
		if value, ok := l.values[unit]; ok && pattern.MatchString(l.name) && (file == "" || l.file == file) {
			file, values = l.file, append(values, value)
		}
	}
	if len(values) == 0 {
		r.missing = append(r.missing, fmt.Errorf("the results have no %s for %s; if its peer is missing, install the peer and run the benchmark again", unit, name))
	}
	return values
}

func (r *results) err() error { return errors.Join(r.missing...) }

// rounds has one value for each round of a benchmark.
type rounds []float64

func (v rounds) times(factor float64) (scaled rounds) {
	for _, value := range v {
		scaled = append(scaled, value*factor)
	}
	return scaled
}

// over divides round by round.
func (v rounds) over(other rounds) (ratios rounds) {
	for i := range min(len(v), len(other)) {
		ratios = append(ratios, v[i]/other[i])
	}
	return ratios
}

func (v rounds) String() string {
	texts := make([]string, len(v))
	for i, value := range v {
		texts[i] = figure(value)
	}
	return strings.Join(texts, ", ")
}

// span is like "2.1 to 2.9".
func (v rounds) span() string {
	if len(v) == 0 {
		return ""
	}
	return strings.Join(slices.Compact([]string{figure(slices.Min(v)), figure(slices.Max(v))}), " to ")
}

// figure writes a number with two significant digits, or as an integer if it has more.
func figure(value float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 2, 64), 64) // parses what was just written
	if value > 0 && rounded < 10 {
		return strconv.FormatFloat(rounded, 'f', 1-int(math.Floor(math.Log10(rounded))), 64)
	}
	text := strconv.FormatFloat(value, 'f', 0, 64)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
