package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/backupstore"
)

// verifiedBackup is what gemello backup verify has found out about an exact backup.
type verifiedBackup struct {
	backupstore.Summary
	Damage []string `json:"damage,omitempty"`
	// OtherKey says that --key-file is not the key of this backup, so nothing has checked its signature.
	OtherKey bool `json:"otherKey,omitempty"`

	faults []backupstore.Fault // the name is empty if the list itself is at fault
}

// verifyLocation reads all backups of a location. key may be nil.
func verifyLocation(ctx context.Context, a *cli.App, bucket *bucketFlags, name string, key []byte, asJSON bool) error {
	location, all, err := bucket.open(ctx, name)
	if err != nil {
		return err
	}
	defer location.Files.Close()

	reader := &backupstore.Reader{Location: location, Progress: a.Progress.Writer(io.Discard)}

	// A hub that was restored without its key has backups of two keys. A key that fits none is wrong.
	fitsSome := key != nil && slices.ContainsFunc(all, func(s backupstore.Summary) bool { return s.HasKey(key) })

	var results []verifiedBackup
	for _, s := range slices.Backward(all) { // a later backup may have found damage in the files of an earlier one
		hasOtherKey := fitsSome && s.Problem == "" && !s.HasKey(key)
		result, err := verifyBackup(ctx, reader, verifiedBackup{Summary: s, OtherKey: hasOtherKey}, key)
		if errors.Is(err, fs.ErrNotExist) { // the hub has removed the backup meanwhile
			continue
		}
		if err != nil {
			return err
		}
		results = append(results, result)
	}
	slices.Reverse(results)

	if asJSON {
		err = (&cli.AdminFlags{App: a}).PrintJSON(map[string]any{"backups": results})
	} else {
		err = printVerified(a.Stdout, results)
	}

	damaged := slices.DeleteFunc(slices.Clone(results), func(r verifiedBackup) bool { return len(r.faults) == 0 })
	if err != nil || len(damaged) == 0 {
		return err
	}
	return fmt.Errorf("%d of %s cannot be restored in full; %s", len(damaged), plural.Count(len(results), "backup"), reportDamage(ctx, reader, name, damaged))
}

func verifyBackup(ctx context.Context, reader *backupstore.Reader, result verifiedBackup, key []byte) (verifiedBackup, error) {
	b, err := reader.Load(ctx, result.Summary)
	if err == nil && key != nil && !result.OtherKey {
		err = b.CheckKey(key)
	}
	if err == nil {
		result.faults, err = reader.Verify(ctx, b)
	}

	switch {
	case backupstore.IsUnreadable(err):
		result.faults = []backupstore.Fault{{Err: err}}
	case err != nil:
		return result, err
	case len(result.faults) > 0: // the hub may have removed the backup, and then its files
		if _, err := reader.Load(ctx, result.Summary); err != nil {
			return result, err
		}
	}

	for _, fault := range result.faults {
		result.Damage = append(result.Damage, fault.Err.Error())
	}
	return result, nil
}

// reportDamage tells the hub's next backup about the damage, and returns the advice for the user.
func reportDamage(ctx context.Context, reader *backupstore.Reader, location string, damaged []verifiedBackup) string {
	var ofLists, ofObjects, ofHub bool
	for _, r := range damaged {
		for _, f := range r.faults {
			switch {
			case !errors.Is(f.Err, backupstore.ErrDamaged): // it is only archived
			case f.OfHub:
				ofHub = true
			case f.File == "":
				ofLists = true
			default:
				ofObjects = true
			}
		}
	}

	backUp := shellword.Gemello("backup", "--to", location)
	const otherwise = "if a backup stays damaged, delete its file in the folder lists"

	switch err := reader.ReportDamage(ctx, ofLists); {
	case ofObjects && err != nil:
		return fmt.Sprintf("to store the damaged objects again as far as the hub still has their files, delete them and run %s; %s", backUp, otherwise)
	case ofObjects:
		return fmt.Sprintf("to store the damaged files again as far as the hub still has them, run %s; %s", backUp, otherwise)
	case ofLists:
		return "delete the damaged lists"
	case ofHub:
		return "the hub's own files were damaged, so run 'gemello problems' on the hub; " + otherwise
	}
	return "their files are archived, and a new backup does not depend on those"
}

func printVerified(out io.Writer, results []verifiedBackup) error {
	var text strings.Builder
	for _, r := range results {
		if len(r.Damage) == 0 {
			fmt.Fprintf(&text, "%s; intact\n", describe(r.Summary))
		}
		if r.OtherKey {
			fmt.Fprintf(&text, "backup %d has another hub key, so its signature was not checked\n", r.Number)
		}
		for _, damage := range r.Damage {
			fmt.Fprintf(&text, "backup %d: %s\n", r.Number, printable.Text(damage))
		}
	}

	_, err := io.WriteString(out, text.String())
	return err
}
