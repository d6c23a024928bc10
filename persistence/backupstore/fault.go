package backupstore

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Fault is a file that a backup cannot give back intact.
type Fault struct {
	File string
	// Err wraps [ErrDamaged], unless the file's object is only archived.
	Err error
	// OfHub says that the file was already damaged or missing on the hub.
	OfHub bool
}

// Faults returns the files that were damaged or missing on the hub when the backup was made.
func (b *Backup) Faults() (list []Fault) {
	for i := range b.Files {
		if f := &b.Files[i]; f.Damage != "" {
			list = append(list, f.fault())
		}
	}
	for _, name := range b.Missing {
		list = append(list, Fault{File: name, OfHub: true, Err: fmt.Errorf("%w: its file %s was missing on the hub", ErrDamaged, name)})
	}
	return list
}

// HasSoundLog reports whether the log, and all else that a hub cannot do without, passed its checks on the hub.
func (b *Backup) HasSoundLog() bool {
	return !slices.ContainsFunc(b.Faults(), func(f Fault) bool { return !IsDispensable(f.File) })
}

func (f *File) fault() Fault {
	return Fault{File: f.Name, OfHub: true, Err: fmt.Errorf("%w: its file %s was already damaged on the hub (%s)", ErrDamaged, f.Name, f.Damage)}
}

// knownDamage carries [File.Damage] to the backups of earlier releases, which have copied the same content without
// checking it. The zero value is ready for use.
type knownDamage struct{ byContent map[fileContent]string }

type fileContent struct{ identity, sum string }

// share notes the damage that a backup has found, and adds the known damage to the files that it has not checked.
func (k *knownDamage) share(b *Backup) {
	if k.byContent == nil {
		k.byContent = map[fileContent]string{}
	}

	for i := range b.Files {
		f := &b.Files[i]
		content := fileContent{identity(f.Name), f.Sum}
		if f.Damage != "" {
			k.byContent[content] = f.Damage
		} else if !f.Checked {
			f.Damage = k.byContent[content]
		}
	}
}

// IsDispensable reports whether a hub works without a file of its data directory. That is true for the rows and the
// manifests of the history, an upload, and the file of a sink.
func IsDispensable(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	hasRows := top == "history" && strings.HasSuffix(name, ".parquet")
	isUploadOrOfSink := top == "files" || top == "archive"
	return isUploadOrOfSink || hasRows || IsManifest(name)
}

// IsManifest reports whether a file of the data directory lists the files of a history.
func IsManifest(name string) bool {
	return strings.HasPrefix(name, "history/") && path.Base(path.Dir(name)) == "_manifests"
}
