package main

import (
	"fmt"
	"slices"
)

// benchmark is a list of commands whose output makes one file of results. A command has the arguments
// after "gemello bench". LOG stands for the address of a "gemello log" process, and DATA for a directory
// that may outlast the report.
type benchmark struct {
	name     string
	commands []string
}

// standsAlone reports whether a benchmark may be from another build or machine than the rest, and from a build that is
// not a release. Its table then says so. No table may compare its figures with those of another benchmark.
func (b benchmark) standsAlone() bool { return b.name == "meters" || b.name == "years" }

// benchmarks has the numbers of rounds, which are thus fixed before anything is measured.
func benchmarks() []benchmark {
	windows := []string{"hopping --kafka LOG --fill 1500000"}
	for round := range 3 {
		for i, window := range []string{"--size 10s --hop 10s", "--size 60s --hop 5s"} {
			job := fmt.Sprintf("hopping --kafka LOG %s --out rows-%d-%d", window, round, i)
			windows = append(windows, job, job+"-floor --floor")
		}
	}
	return []benchmark{
		{"mqtt", []string{"mqtt --rounds 3 --duration 4s"}},
		{"everyday", []string{"everyday --rates 200,2000 --duration 10s --warm 2s --rounds 2 --alarms 0"}},
		{"pubsub", []string{"pubsub --rounds 3 --deliveries 500000 --duration 5s"}},
		{"twin", []string{"twin --rounds 2 --duration 3s --warm 1s --rate 5000"}},
		{"hopping", windows},
		{"nexmark", []string{"nexmark --kafka LOG --events 5000000 --queries 5,8,11,15 --flink bench/peers/flink/run.sh"}},
		{"actors", slices.Repeat([]string{"actors --flink bench/peers/flink/run.sh"}, 2)},
		{"history", []string{"history"}},
		{"meters", []string{"meters"}},
		{"years", []string{"years --data DATA"}},
		{"takeover", []string{"takeover --kills 5 --state 128MiB"}},
		{"scale", []string{
			"scale --devices 1000 --warm 5s --duration 30s --requests 0",
			"scale --devices 100000 --duration 1m --requests 0",
			"scale --devices 1000000 --requests 10m",
		}},
	}
}

// selectBenchmarks returns the benchmarks with the given names, or all of them if there are no names.
func selectBenchmarks(names []string) ([]benchmark, error) {
	all := benchmarks()
	var known []string
	for _, b := range all {
		known = append(known, b.name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("the report has no benchmark %q; choose from %v", name, known)
		}
	}
	return slices.DeleteFunc(all, func(b benchmark) bool { return len(names) > 0 && !slices.Contains(names, b.name) }), nil
}
