package backupstore

import (
	"bytes"
	"compress/gzip"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

const (
	formatVersion = 1
	// maxListBytes is enough for about two million files.
	maxListBytes = 256 << 20

	listsFolder = "lists/"
)

var listName = regexp.MustCompile(`^` + listsFolder + `(\d{8,12})-\d{8}T\d{6}Z\.json\.gz$`)

// ErrDamaged means that a list or an object is missing, or is not what was written.
var ErrDamaged = errors.New("the backup is damaged")

// Backup is the list of one backup.
type Backup struct {
	Version int `json:"version"`
	// Number orders the backups of a location. Their times do not, because a clock can be wrong.
	Number int64 `json:"number"`
	Owner
	Partitions int32 `json:"partitions"`
	// Created is a time before which the backup has all that the hub had acknowledged.
	Created time.Time `json:"created"`
	// Scheduled is false if somebody has asked for the backup. No schedule removes such a backup.
	Scheduled bool `json:"scheduled,omitempty"`

	// HubKey is nil unless the backup includes the key. KeyID identifies the key in any case.
	HubKey []byte `json:"hubKey,omitempty"`
	KeyID  string `json:"keyId"`

	Files []File `json:"files"`
	// Missing names the files that the hub should have had, but could not read.
	Missing []string `json:"missing,omitempty"`

	// The stored form, after decode.
	signed    []byte
	signature string
}

// File is a file of the restored data directory.
type File struct {
	Name     string `json:"name"`     // with slashes; that of a folder ends with one
	Modified int64  `json:"modified"` // in Unix nanoseconds
	// Size and Sum describe the object, which is the sealed content if Sealed is set.
	Size   int64  `json:"size"`
	Sum    string `json:"sha256"`
	Sealed bool   `json:"sealed,omitempty"`
	// Checked says that the file was compared with its own checksums. Earlier releases have checked no file.
	Checked bool `json:"checked,omitempty"`
	// Damage says why the file did not pass its own checksums on the hub. The object has the file as it was.
	Damage string `json:"damage,omitempty"`
}

// Bytes returns the size of all files.
func (b *Backup) Bytes() (total int64) {
	for i := range b.Files {
		total += b.Files[i].Size
	}
	return total
}

func (b *Backup) name() string {
	return fmt.Sprintf("%s%08d-%s.json.gz", listsFolder, b.Number, b.Created.UTC().Format("20060102T150405Z"))
}

// ListPattern returns the shell's pattern for the list of a backup within its location.
func ListPattern(number int64) string { return fmt.Sprintf("%s%08d-*", listsFolder, number) }

// numberOf returns the number in the name of a list, or 0 for any other name.
func numberOf(name string) int64 {
	match := listName.FindStringSubmatch(name)
	if match == nil {
		return 0
	}
	number, _ := strconv.ParseInt(match[1], 10, 64) // twelve digits always fit
	return number
}

// sign returns a signature of some bytes. The signature of no bytes identifies the key.
func sign(hubKey, data []byte) string {
	mac := hmac.New(sha256.New, hubKey)
	mac.Write([]byte("gemello exact backup\x00"))
	mac.Write(data)
	return hex.EncodeToString(mac.Sum(nil))
}

// CheckKey returns an error unless the backup was made with a hub key, and has not been changed since.
func (b *Backup) CheckKey(hubKey []byte) error {
	switch {
	case b.KeyID != sign(hubKey, nil):
		return fmt.Errorf("the key is not that of hub %s; use the file hub.key of the hub that made the backup", b.Hub)
	case !hmac.Equal([]byte(b.signature), []byte(sign(hubKey, b.signed))):
		return fmt.Errorf("%w: its list of files %s has been changed", ErrDamaged, b.name())
	}
	return nil
}

// encode writes the list as a line of JSON and a line with its signature.
func (b *Backup) encode(w io.Writer, hubKey []byte) error {
	line, err := json.Marshal(b)
	if err != nil {
		return err
	}

	packed := gzip.NewWriter(w)
	_, err = fmt.Fprintf(packed, "%s\n%s\n", line, sign(hubKey, line))
	return errors.Join(err, packed.Close())
}

// decode reads a list whose name says that it is one.
func decode(name string, packed []byte) (*Backup, error) {
	damaged := func(why error) error {
		return fmt.Errorf("%w: cannot read its list of files %s: %w", ErrDamaged, name, why)
	}

	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, damaged(err)
	}
	text, err := io.ReadAll(io.LimitReader(r, maxListBytes))
	if err != nil {
		return nil, damaged(err)
	}

	line, signature, _ := bytes.Cut(text, []byte("\n"))
	b := &Backup{signed: line, signature: string(bytes.TrimSpace(signature))}
	err = json.Unmarshal(line, b)
	switch {
	case b.Version > formatVersion:
		return nil, fmt.Errorf("the backup %s has the format version %d; use the version of gemello that made it", name, b.Version)
	case err != nil:
		return nil, damaged(err)
	case b.Version != formatVersion || b.name() != name:
		return nil, damaged(errors.New("it belongs to another backup"))
	}

	for i := range b.Files {
		f := &b.Files[i]
		isObject := len(f.Sum) == 2*sha256.Size && objectName.MatchString(firstCopy(f.Sum)) && f.Size >= 0
		if !isObject || !filepath.IsLocal(filepath.FromSlash(f.Name)) {
			return nil, damaged(fmt.Errorf("the entry for %.200q is invalid", f.Name))
		}
	}
	return b, nil
}
