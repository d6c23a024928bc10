//go:build unix

package crashes_test

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/persistence/backupstore"
)

// cpuSeconds limits each command, so that a loop without an end fails the test.
const cpuSeconds = 20

const (
	allKWh = header + "1 20 300"
	header = "\ufeffkwh "
)

var (
	readingsQuery = []string{"sql", "--from", "7d", "--format", "csv", "SELECT kwh FROM devices ORDER BY kwh"}
	tableQuery    = []string{"sql", "--from", "7d", "--format", "csv", "SELECT kwh FROM daily ORDER BY kwh"}
	keyQuery      = []string{"connection-string", "--device", "meter", "--key-only"}
)

var (
	// advisedCommand finds the commands of a message, which have only flags, paths and the pipeline's name.
	advisedCommand = regexp.MustCompile(`gemello (?:log verify|log repair|history restore|pipeline repair)(?: --[a-z-]+| /[^\s,;']*[^\s,;'.]| daily)*`)
	// advisedCopy finds the advice about a small file without checksums.
	advisedCopy = regexp.MustCompile(`from a restored backup|with your copy`)
)

// owner has a hub, a backup and a copy of the hub key in one directory. The owner does what the hub's messages say, in a shell.
type owner struct {
	t   *testing.T
	dir string

	values  []value
	files   map[string]string // the right content of the uploads and of the sink's files
	damaged string            // the file of the data directory that has got a wrong bit

	node *child.Process
	ran  map[string]bool // the advised commands
}

// value is the right output of a command.
type value struct {
	args []string
	want string
}

// newDamageableHub returns a stopped hub that has every kind of file, and a backup of all its values.
func newDamageableHub(t *testing.T) *owner {
	o := &owner{t: t, dir: t.TempDir()}
	readings := "deviceId,time,kwh\n"
	for i, kwh := range []int{1, 20, 300} {
		readings += fmt.Sprintf("meter,%s,%d\n", time.Now().AddDate(0, 0, -2-i).UTC().Format(time.RFC3339), kwh)
	}
	writeFile(t, o.path("readings.csv"), []byte(readings), time.Now())
	writeFile(t, o.path("firmware.bin"), []byte(strings.Repeat("firmware", 50)), time.Now())

	o.mustStart()
	o.must(`gemello device create meter && gemello update add fw 2.0 firmware.bin && gemello pipeline apply daily --repair 7d --query '
		SELECT deviceId, SUM(kwh) AS kwh INTO daily FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(day, 1)'`)
	o.must("gemello history import readings.csv")
	o.awaitTable()

	o.must("gemello sink apply copy --topic daily --files copy --format csv --every 1s")
	cmdtest.Poll(t, "the rows of the sink", func() bool {
		_, rows, _ := o.run("cat $(find data/archive -name '*.csv') </dev/null | grep -c meter")
		return rows == "3"
	})
	o.flushHistory()

	o.stop()
	o.mustStart() // moves the log's records into table files
	o.must("mkdir backups && gemello backup --to backups && cp data/hub.key hub.key")
	key := o.must("gemello " + strings.Join(keyQuery, " "))
	o.values = []value{{readingsQuery, allKWh}, {tableQuery, allKWh}, {keyQuery, key}}
	o.stop()

	// The copies have other paths.
	o.must("rm data/last-backup.json")
	o.files = o.storedFiles("data")
	return o
}

// flushHistory waits until the readings and the results are in files.
func (o *owner) flushHistory() {
	node := cmdtest.Node{Info: cmdtest.AwaitNode(o.t, o.path("data"))}
	cmdtest.Poll(o.t, "the files of the results", func() bool {
		node.Bearer(o.t, o.must("cat data/admin.token"), "POST", "/api/v1/history/flush?merge=true", "").Body.Close()
		return len(dataFiles(o.t, o.path("data"))["results"]) > 0
	})
}

// copyFor returns the owner of a copy of the hub.
func (o *owner) copyFor(t *testing.T) *owner {
	next := &owner{t: t, dir: t.TempDir(), values: o.values, files: o.files, ran: map[string]bool{}}
	next.must("cp -pR " + o.dir + "/. .")
	return next
}

func (o *owner) path(names ...string) string {
	return filepath.Join(o.dir, filepath.Join(names...))
}

// run runs a line under the limit on CPU time.
func (o *owner) run(line string) (ok bool, stdout, stderr string) {
	o.t.Helper()
	script := fmt.Sprintf(`ulimit -t %d; gemello() { "$PROGRAM" "$@"; }; %s`, cpuSeconds, line)
	cmd := cmdtest.Shell{Env: map[string]string{"PROGRAM": testbuild.Program(o.t)}}.Command("sh", "-c", script)

	var out, complaints strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr = o.dir, &out, &complaints
	err := cmd.Run()

	hasPanicked := strings.Contains(complaints.String(), "goroutine ")
	if code := cmd.ProcessState.ExitCode(); code < 0 || code > 2 || hasPanicked {
		o.t.Fatalf("%s: %v\n%s%s", line, err, &out, &complaints)
	}
	return err == nil, strings.Join(strings.Fields(out.String()), " "), complaints.String()
}

// shell is like run, but returns all that the owner reads.
func (o *owner) shell(line string) (ok bool, said string) {
	o.t.Helper()
	ok, stdout, stderr := o.run(line)
	return ok, stdout + "\n" + stderr
}

func (o *owner) must(line string) (stdout string) {
	o.t.Helper()
	ok, stdout, stderr := o.run(line)
	if !ok {
		o.t.Fatalf("%s: %s\n%s", line, stdout, stderr)
	}
	return stdout
}

// ask is like run, for a command that only asks the node. It runs in the test's process, because most of the cost of
// such a command is the start of the program.
func (o *owner) ask(args ...string) (ok bool, stdout, stderr string) {
	o.t.Helper()
	code, stdout, stderr := cmdtest.Shell{}.Run(o.t, slices.Concat(args, []string{"--data", o.path("data")})...)
	return code == 0, strings.Join(strings.Fields(stdout), " "), stderr
}

func (o *owner) awaitTable() {
	o.t.Helper()
	cmdtest.Poll(o.t, "all rows of the table", func() bool {
		_, rows, _ := o.ask(tableQuery...)
		return rows == allKWh
	})
}

// start returns the last words of a node that does not start.
func (o *owner) start() error {
	const free = "127.0.0.1:0"
	node, err := child.Start(child.Options{Env: cmdtest.Shell{}.Command("gemello").Env}, testbuild.Program(o.t), "serve", "--data", o.path("data"),
		"--log.partitions", "1", "--log.listen", free, "--listeners.admin", free, "--listeners.mqtts", free, "--listeners.https=", "--listeners.amqps=")
	if err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(node.Kill)

	ctx, cancel := context.WithTimeout(o.t.Context(), cmdtest.Within)
	defer cancel()
	if _, err := node.AwaitNode(ctx, o.path("data")); err != nil {
		return err
	}
	o.node = node
	return nil
}

func (o *owner) mustStart() {
	if err := o.start(); err != nil {
		o.t.Fatal(err)
	}
}

func (o *owner) stop() {
	if o.node != nil {
		_ = o.node.Stop(cmdtest.Within) // a node with a damaged log may end with an error
		o.node = nil
	}
}

// recover follows the hub's advice until the hub runs, has the right values, and has no problem with a damaged file.
func (o *owner) recover() {
	o.t.Helper()
	var said string
	defer func() {
		if o.t.Failed() {
			o.t.Logf("the hub's last words:\n%s", said)
		}
	}()

	cmdtest.Poll(o.t, "the right values", func() bool {
		if o.node == nil || !o.node.Running() {
			if err := o.start(); err != nil {
				if said = err.Error(); !o.follow(said) {
					o.t.Fatal("the node does not start, and has no advice that helps")
				}
				return false
			}
		}

		var isRight bool
		isRight, said = o.look()
		return !o.follow(said) && isRight
	})
	o.checkFiles("data", o.damaged)
}

// look compares the values, and returns all errors, warnings and problems.
func (o *owner) look() (isRight bool, said string) {
	isRight = true
	for _, v := range o.values {
		ok, got, complaints := o.ask(v.args...)
		if ok && got != v.want && !strings.Contains(complaints, "warning") {
			o.t.Fatalf("%v gives %q without a warning, want %q", v.args, got, v.want)
		}
		isRight, said = isRight && got == v.want, said+got+"\n"+complaints
	}

	_, problems, complaints := o.ask("problems")
	return isRight, said + problems + "\n" + complaints
}

// follow takes the first advice of a text that it has not taken yet, and then the advice of that step. It reports whether
// there was any.
func (o *owner) follow(said string) bool {
	if advisedCopy.MatchString(said) && !o.ran["copy"] {
		o.ran["copy"] = true
		o.must("gemello restore backups --data spare --key-file hub.key && cp spare/" + o.damaged + " data/" + o.damaged)
		return true
	}

	for _, line := range advisedCommand.FindAllString(said, -1) {
		// A hub that has just been restored warns of the lost time, in which nothing has happened here.
		if o.ran[line] || strings.Contains(line, "--accept") || strings.Contains(line, "--give-up") {
			continue
		}
		o.ran[line] = true

		isOfLog := strings.HasPrefix(line, "gemello log")
		if isOfLog {
			o.stop()
		}
		if line == "gemello history restore" {
			line += " backups"
		}

		_, said := o.shell(line)
		o.t.Logf("%s\n%s", line, said)
		if strings.Contains(said, "--data is required") {
			o.t.Errorf("the advice %q does not work as it is printed", line)
		}
		if withoutFlag, isDryRun := strings.CutSuffix(line, " --dry-run"); isDryRun {
			said += withoutFlag
		}
		if hasMore := o.follow(said); isOfLog && !hasMore {
			// A repair deletes the damaged records, so only the backup has all values.
			o.restore("--at 1")
		}
		return true
	}
	return false
}

// backUp makes a backup that the hub calls intact. A backup finds the damage that no query has met.
func (o *owner) backUp() {
	o.t.Helper()
	for range 3 {
		ok, said := o.shell("gemello backup --to backups")
		if !o.follow(said) {
			if !ok {
				o.t.Fatalf("the backup fails, and has no advice that helps:\n%s", said)
			}
			return
		}
		o.recover()
	}
	o.t.Fatal("the backups keep finding damage")
}

func (o *owner) restoreNewest() {
	o.restore("")
	clear(o.ran)
}

func (o *owner) restore(flags string) {
	o.t.Helper()
	o.stop()
	o.must("rm -r data && gemello restore backups --data data --key-file hub.key " + flags)
}

// checkRestoreAround restores a backup in which one file is damaged. A file of the history, an upload or a sink's file
// must cost only itself. Any other file must be intact, or nothing is restored.
func (o *owner) checkRestoreAround(file string) {
	o.t.Helper()
	ok, said := o.shell("gemello restore backups --data around --key-file hub.key")

	isWorkedAround := ok && strings.Contains(said, file)
	switch _, err := os.Stat(o.path("around")); {
	case backupstore.IsDispensable(file) && !isWorkedAround:
		o.t.Fatalf("the restore does not go around the file and name it:\n%s", said)
	case !ok && err == nil:
		o.t.Fatalf("the refused restore has left a directory:\n%s", said)
	case !ok:
		return
	}
	o.checkFiles("around", file)

	if kindOf(file) == "readings" {
		o.checkOtherDays()
	}
}

// checkOtherDays starts the restored hub that lacks a day's readings.
func (o *owner) checkOtherDays() {
	o.must("mkdir lost && mv around lost/data")
	lost := &owner{t: o.t, dir: o.path("lost")}
	lost.mustStart()
	defer lost.stop()

	lost.awaitTable()
	cmdtest.Poll(o.t, "the advice on the lost file", func() bool {
		_, _, complaints := lost.ask(readingsQuery...)
		return strings.Contains(complaints, "history restore")
	})
	lost.must("gemello history restore --give-up")

	_, got, complaints := lost.ask(readingsQuery...)
	if !slices.Contains([]string{header + "1 20", header + "1 300", header + "20 300"}, got) || !strings.Contains(complaints, "warning") {
		o.t.Errorf("without one day, the readings are %q, with the warnings %q", got, complaints)
	}
}

// checkFiles compares the uploads and the sink's files, apart from one.
func (o *owner) checkFiles(data, except string) {
	o.t.Helper()
	got, want := o.storedFiles(data), maps.Clone(o.files)
	delete(want, except)
	for name, content := range want {
		if got[name] != content {
			o.t.Errorf("the file %s has %q, want %q", name, got[name], content)
		}
	}
}

func (o *owner) storedFiles(data string) map[string]string {
	files, dir := map[string]string{}, os.DirFS(o.path(data))
	err := fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if kind := kindOf(name); err != nil || entry.IsDir() || (kind != "upload" && kind != "sink file") {
			return err
		}
		content, err := fs.ReadFile(dir, name)
		files[name] = string(content)
		return err
	})
	if err != nil {
		o.t.Fatal(err)
	}
	return files
}

func writeFile(t *testing.T, file string, content []byte, modified time.Time) {
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(file, modified, modified); err != nil {
		t.Fatal(err)
	}
}
