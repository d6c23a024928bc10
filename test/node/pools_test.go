package node

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// poolCase shows that one caller cannot use up a pool.
type poolCase struct {
	pool string
	// greedy asks for all of the pool, and holds what it gets until the subtest ends.
	greedy func(r *poolRig)
	// served fails the test unless other callers can use the pool meanwhile.
	served func(r *poolRig)
	// testedBy names a test, as in "persistence/logserver.TestName", that replaces greedy and served for
	// a pool that is too costly to fill on a whole node.
	testedBy string
}

// poolRig is a node with wiretest.SmallMemory in a process of its own.
type poolRig struct {
	*wiretest.Node
	secrets map[string]string // by user
}

func TestNobodyTakesAWholePool(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	data := filepath.Join(t.TempDir(), "data")
	wiretest.PresetCertificates(t, wiretest.Config(data))
	node := wiretest.StartProcess(t, data, "export "+wiretest.SmallNodeEnv+"=1 && exec '"+withoutRaceDetector(t)+"'")
	info, err := datadir.ReadRunInfo(data)
	if err != nil {
		t.Fatal(err)
	}
	rig := &poolRig{Node: &wiretest.Node{T: t, Info: info}}
	rig.Meet()
	t.Cleanup(rig.HTTP.CloseIdleConnections)
	rig.prepareUsers()

	cases := slices.Concat(userPoolCases(), kafkaPoolCases(), postgresPoolCases(), devicePoolCases())
	page, err := os.ReadFile("../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range rig.pools() {
		if !strings.Contains(string(page), "\n| `"+p.Name+"` |") {
			t.Errorf("the pool %s has no row in docs/reference/limits.md", p.Name)
		}
		if !slices.ContainsFunc(cases, func(c poolCase) bool { return c.pool == p.Name }) {
			t.Errorf("the pool %s has no case in this test", p.Name)
		}
	}
	for _, c := range cases {
		t.Run(c.pool, func(t *testing.T) {
			n := *rig.Node
			n.T = t
			r := &poolRig{&n, rig.secrets}
			before := r.pool(c.pool)
			if c.testedBy != "" {
				requireTest(t, c.testedBy)
				return
			}
			c.greedy(r)
			var p api.Pool
			defer func() { t.Logf("%+v", p) }()
			hubtest.Eventually(t, "the greedy caller to reach its share", func() bool {
				p = r.pool(c.pool)
				return p.Refused > before.Refused || p.Waiting > 0
			})
			c.served(r)
			r.Must("GET", "/audit?limit=1", "")
			t.Logf("peak memory so far: %d MiB", r.peakMemory(node)>>20)
		})
	}
	if peak := rig.peakMemory(node); peak > wiretest.SmallMemory {
		t.Errorf("the node took %d MiB, and its limit is %d MiB", peak>>20, wiretest.SmallMemory>>20)
	}
}

// withoutRaceDetector returns a build of this test binary that takes as much memory as a real node.
func withoutRaceDetector(t *testing.T) string {
	t.Helper()
	if info, ok := debug.ReadBuildInfo(); ok && !slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return os.Args[0]
	}
	binary := filepath.Join(t.TempDir(), "features.test")
	if err := testbuild.Tests(t.Context(), binary, testbuild.Invariants); err != nil {
		t.Fatal(err)
	}
	return binary
}

func (r *poolRig) pools() []api.Pool {
	r.T.Helper()
	return wiretest.AnswerOf[api.PoolList](r.Node, "GET", "/pools", "").Pools
}

func (r *poolRig) pool(name string) api.Pool {
	r.T.Helper()
	all := r.pools()
	i := slices.IndexFunc(all, func(p api.Pool) bool { return p.Name == name })
	if i < 0 {
		r.T.Fatalf("the node has no pool %s", name)
	}
	return all[i]
}

// peakMemory returns the node's largest resident size. Only Linux reports that size, so the
// fallback is all memory that the Go runtime has ever mapped.
func (r *poolRig) peakMemory(node *wiretest.Process) int64 {
	r.T.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", node.Cmd.Process.Pid))
	text, field, unit := string(status), "VmHWM:", 1024.0
	if err != nil {
		_, text = r.Do(http.MethodGet, r.Info.Admin+"/metrics", "", "Authorization", "Bearer "+r.Secret)
		field, unit = "go_memstats_sys_bytes", 1
	}
	match := regexp.MustCompile(`(?m)^` + field + `\s+(\S+)`).FindStringSubmatch(text)
	if match == nil {
		r.T.Fatalf("%s is missing from %.200s", field, text)
	}
	size, err := strconv.ParseFloat(match[1], 64)
	if err != nil {
		r.T.Fatal(err)
	}
	return int64(size * unit)
}

// requireTest fails unless the test that poolCase.testedBy names exists.
func requireTest(t *testing.T, test string) {
	t.Helper()
	dir, name, _ := strings.Cut(test, ".")
	files, _ := filepath.Glob(filepath.Join("../..", dir, "*_test.go"))
	for _, file := range files {
		if source, err := os.ReadFile(file); err == nil && strings.Contains(string(source), "\nfunc "+name+"(") {
			return
		}
	}
	t.Errorf("the test %s does not exist", test)
}
