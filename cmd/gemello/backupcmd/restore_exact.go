package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// spareBytes is the free space that the log needs beyond its files, to open and to take the first records.
const spareBytes = 256 << 20

// exactRestore is one run of gemello restore with a location.
type exactRestore struct {
	*restoreCommand
	reader *backupstore.Reader
	backup *backupstore.Backup
	// givenKey is that of --key-file, and key is that of the backup. Either may be nil.
	givenKey, key []byte

	omitted  []backupstore.Fault
	restored time.Time
	work     *devices.RestoredWork // nil in a dry run
}

func (c *restoreCommand) runExact(ctx context.Context, name string) error {
	if err := c.checkExactFlags(); err != nil {
		return err
	}

	c.bucket.File = c.source.File
	location, all, err := c.bucket.open(ctx, name)
	if err != nil {
		return err
	}
	defer location.Files.Close()

	chosen, err := chooseBackup(all, c.at, time.Now())
	if err != nil {
		return err
	}
	reader := &backupstore.Reader{Location: location, Progress: c.app.Progress.Writer(io.Discard)}
	r := &exactRestore{restoreCommand: c, reader: reader}
	r.givenKey, err = readKeyFile("restore", c.keyFile)
	if err != nil {
		return err
	}

	err = r.run(ctx, all, chosen)
	switch {
	case backupstore.IsUnreadable(err) || errors.Is(err, errOtherKey):
		return r.explainRefusal(ctx, all, chosen, err)
	case err != nil:
		return err
	}
	return r.print(name)
}

func (c *restoreCommand) checkExactFlags() error {
	usesKafka := c.source.Kafka != nil || slices.ContainsFunc(c.source.Args(), func(arg string) bool { return strings.HasPrefix(arg, "--log.") })

	switch {
	case usesKafka || c.partitions != 0:
		return config.Usagef("restore: an exact backup keeps its log and its partitions; restore it as it is, and then move the hub with gemello backup FILE")
	case c.dir == "" && !c.dryRun:
		return config.Usagef("restore: specify an empty directory with --data")
	}
	return nil
}

// chooseBackup returns the backup that --at names, or the newest one.
func chooseBackup(all []backupstore.Summary, at string, now time.Time) (backupstore.Summary, error) {
	matches, wanted := func(backupstore.Summary) bool { return true }, "has the number "+at

	if number, err := strconv.ParseInt(at, 10, 64); err == nil {
		matches = func(s backupstore.Summary) bool { return s.Number == number }
	} else if at != "" {
		latest, err := pasttime.Parse(at, now)
		if err != nil {
			return backupstore.Summary{}, config.Usagef("invalid value %s for --at; use a number or a time from gemello backup list, or an age such as 2h", config.QuoteValue(at))
		}
		wanted = "is from " + timeText(latest) + " or earlier"
		matches = func(s backupstore.Summary) bool {
			// The list shows whole seconds, and such a time must find its backup.
			created := s.Created
			if latest.Nanosecond() == 0 {
				created = created.Truncate(time.Second)
			}
			return s.Problem == "" && !created.After(latest)
		}
	}

	for _, s := range slices.Backward(all) {
		if matches(s) {
			return s, nil
		}
	}
	return backupstore.Summary{}, config.Usagef("restore: no backup %s; gemello backup list shows their numbers and times", wanted)
}

func (r *exactRestore) run(ctx context.Context, all []backupstore.Summary, chosen backupstore.Summary) (err error) {
	r.backup, err = r.reader.Load(ctx, chosen)
	if err != nil {
		return err
	}
	if err := r.findKey(); err != nil {
		return err
	}

	// Damage that the log had on the hub may be curable. A restore tries that on request, if no backup is better.
	if r.namesNumber() && !r.backup.HasSoundLog() {
		better, err := r.findRestorable(ctx, all, chosen)
		r.reader.Salvages = better == nil && err == nil
	}
	if r.dryRun {
		r.omitted, err = r.reader.Rehearse(ctx, r.backup, r.key)
		return err
	}

	_, err = os.Stat(r.dir)
	existed := err == nil
	target := &RestoreTarget{Dir: r.dir}
	if err := target.Prepare(nil); err != nil {
		return err
	}

	// Checking all files first would read a large backup twice. So a failure takes back what was written.
	if err := r.fill(ctx, target); err != nil {
		return errors.Join(err, undo(r.dir, existed))
	}
	return nil
}

// keyFor returns the hub key with which a backup would be restored, or nil.
func (r *exactRestore) keyFor(b *backupstore.Backup) []byte {
	if r.givenKey != nil {
		return r.givenKey
	}
	return b.HubKey
}

// findKey finds the hub key, and checks the backup with it.
func (r *exactRestore) findKey() error {
	r.key = r.keyFor(r.backup)

	switch {
	case r.key == nil && r.withoutKey:
		return nil
	case r.key == nil:
		return config.Usagef("restore: the backup does not include the hub key; give your copy of the hub's file hub.key with --key-file, " +
			"or if the key is lost, restore all but the secrets with --without-key")
	}

	err := r.backup.CheckKey(r.key)
	if err != nil && !errors.Is(err, backupstore.ErrDamaged) {
		return fmt.Errorf("%w%.0w", err, errOtherKey)
	}
	return err
}

func (r *exactRestore) fill(ctx context.Context, target *RestoreTarget) (err error) {
	b := r.backup
	if free, known := disk.Free(nil, r.dir); known && free < b.Bytes()+spareBytes {
		return fmt.Errorf("restore: the hub needs %s, but the disk of %s has only %s free; free some space, or choose another directory with --data",
			disk.Size(b.Bytes()+spareBytes), r.dir, disk.Size(free))
	}

	r.omitted, err = r.reader.Extract(ctx, b, r.key, r.dir)
	if err != nil {
		return err
	}
	if err := r.writeKey(); err != nil {
		return err
	}
	if err := r.markLostManifests(); err != nil {
		return err
	}
	if err := r.markChosenHistory(); err != nil {
		return err
	}
	if r.rehearse {
		text := "This hub rehearses a restore. Its sinks, webhooks, bridges and backups are off.\n"
		if err := wholefile.Write(filepath.Join(r.dir, datadir.RehearsalFile), []byte(text), 0o600); err != nil {
			return err
		}
	}

	r.restored = time.Now()
	err = target.withOwnLog(ctx, b.Hub, func(server logserver.Server, log *eventlog.Log) (err error) {
		r.work, err = backup.Resume(ctx, backup.ResumeOptions{
			Server: server, Log: log, Hub: b.Hub, Partitions: b.Partitions, OwnedTopics: hub.OwnedTopics(features.All(features.Options{}), b.Hub),
			BackedUp: b.Created, Now: r.restored, Hold: r.hold,
		})
		if err != nil || r.replacement == nil {
			return err
		}
		return r.replacement.apply(ctx, log, b.Hub)
	})
	if err != nil && r.reader.Salvages && ctx.Err() == nil { // the log's own advice is about a directory that will be gone
		return errors.New("restore: the damaged log of this backup cannot be opened, so nothing was restored; use a backup from another location")
	}
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return target.complete()
}

// writeKey writes the hub key, which is a new one if that of the backup is lost.
func (r *exactRestore) writeKey() error {
	if r.key != nil {
		return wholefile.Write(filepath.Join(r.dir, datadir.HubKeyFile), r.key, 0o600)
	}

	// The file with the hub's ID is sealed like the other small files, which the node creates anew.
	r.replacement = newKeyReplacement()
	return errors.Join(
		wholefile.Write(filepath.Join(r.dir, datadir.HubKeyFile), r.replacement.key, 0o600),
		wholefile.Write(filepath.Join(r.dir, datadir.HubIDFile), []byte(r.backup.HubID+"\n"), 0o600))
}

// markLostManifests leaves an empty file for each manifest that the backup has lost, which the node finds damaged.
// Without any manifest, the node could take the history for a new one, and answer queries without a warning.
func (r *exactRestore) markLostManifests() error {
	for _, name := range r.lostFiles() {
		if !backupstore.IsManifest(name) {
			continue
		}
		if err := wholefile.Write(filepath.Join(r.dir, filepath.FromSlash(name)), nil, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// markChosenHistory tells the node that --at asks for the history of this backup, even if a newer one has survived.
func (r *exactRestore) markChosenHistory() error {
	marker := filepath.Join(r.dir, datadir.HistoryDir, datadir.RestoredCopyFile)
	_, err := os.Stat(marker)
	hadNoHistory := errors.Is(err, fs.ErrNotExist)
	if r.at == "" || hadNoHistory {
		return nil
	}
	return wholefile.Write(marker, []byte(datadir.RestoredExactly), 0o600)
}

// undo empties a directory that was empty before the restore, or removes it if it did not exist.
func undo(dir string, existed bool) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !datadir.MadeByFileSystem(e.Name()) && e.Name() != datadir.RestoringFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}

	if err == nil {
		err = os.Remove(filepath.Join(dir, datadir.RestoringFile))
	}
	if err == nil && !existed {
		err = os.Remove(dir)
	}
	return err
}

func (r *exactRestore) print(location string) error {
	b := r.backup
	if r.json {
		return (&cli.AdminFlags{App: r.app}).PrintJSON(struct {
			Location string `json:"location"`
			backupstore.Summary
			Restored    time.Time             `json:"restored,omitzero"`
			Pending     *devices.RestoredWork `json:"pending,omitempty"`
			DryRun      bool                  `json:"dryRun"`
			Rehearsal   bool                  `json:"rehearsal"`
			LostFiles   []string              `json:"lostFiles,omitempty"`
			LostSecrets []lostSecret          `json:"lostSecrets,omitempty"`
		}{location, b.Summary(), r.restored.UTC(), r.work, r.dryRun, r.rehearse, r.lostFiles(), r.replacement.secrets()})
	}

	text := fmt.Sprintf("%s: %s\n", location, describe(b.Summary())) + r.damageText(location)
	if r.dryRun {
		text += "dry run: the backup can be restored; nothing was written\n"
	} else {
		text += r.outcome()
	}
	_, err := io.WriteString(r.app.Stdout, text)
	return err
}

func (r *exactRestore) lostFiles() (names []string) {
	for _, fault := range r.omitted {
		names = append(names, fault.File)
	}
	return names
}

// damageText names the files that the restored hub lacks, or that are damaged there.
func (r *exactRestore) damageText(location string) string {
	var lines []string
	for _, fault := range r.omitted {
		lines = append(lines, fault.Err.Error()+"; the restore leaves that file out")
	}

	isOfHistory := func(name string) bool { return strings.HasPrefix(name, datadir.HistoryDir+"/") }
	switch lost := r.lostFiles(); {
	case slices.ContainsFunc(lost, backupstore.IsManifest):
		lines = append(lines, fmt.Sprintf("unless history.location still has a history whose manifest is lost, start the hub and take that history from another backup with %s",
			shellword.Gemello("history", "restore").Operands(location)))
	case slices.ContainsFunc(lost, isOfHistory):
		lines = append(lines, "unless history.location still has those files, queries name the time that they lack; gemello problems says what to do")
	}

	for _, fault := range r.backup.Faults() {
		if !backupstore.IsDispensable(fault.File) {
			lines = append(lines, fmt.Sprintf("%v; before you start the hub, run %s", fault.Err, r.repairCommand()))
		}
	}
	return warningLines(lines)
}

// repairCommand returns the command that repairs the restored log. A dry run may have no directory.
func (r *exactRestore) repairCommand() shellword.Command {
	return shellword.Gemello("log", "repair", "--data", filepath.Join(cmp.Or(r.dir, "DIR"), datadir.LogDir))
}

// outcome says what the restored hub lacks, and how to start it.
func (r *exactRestore) outcome() string {
	b := r.backup
	var text strings.Builder
	fmt.Fprintf(&text, "the hub lacks what happened from %s to %s; repeat your changes of that time, especially revocations\n", timeText(b.Created), timeText(r.restored))
	text.WriteString(restoredWorkText(r.work, false))
	text.WriteString(r.replacement.text(r.dir))

	if r.rehearse {
		text.WriteString("this is a rehearsal: sinks, webhooks, bridges and backups are off; give the node other ports than the running hub\n")
	}

	start := shellword.Gemello("serve", "--data", r.dir)
	if b.Hub != config.Default().Hub {
		start = start.With("--hub", b.Hub)
	}
	fmt.Fprintf(&text, "restored; to start the hub, add your configuration to: %s\n", start)
	return text.String()
}
