package references

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/pipeline"
)

// Limits of what is stored. Every node holds the settings in memory.
const (
	MaxStoredBytes = 128 << 20 // of the compressed data of all versions of all references
	MaxVersions    = 1000      // of one reference

	// batchBytes bounds the chunks of one transaction, which must end within two seconds.
	batchBytes = 1 << 20
)

// ErrFull is wrapped by the error of a version for which there is no room.
var ErrFull = fmt.Errorf("the hub has no room for more reference data%.0w", device.ErrArgument)

// errOutdated: a reference has got a newer version since its topic was read.
var errOutdated = errors.New("another node has stored a newer version of the reference data, so this node's older version is not stored")

// Upload is new data for a reference.
type Upload struct {
	Key         string
	File, Topic string
	Registry    string
	Rows        pipeline.Rows
	// Configured says that a node's configuration supplies the rows, which it does at every start.
	// They are ignored unless they have changed, so that a restart does not undo a later upload.
	Configured bool

	after *uint64 // if set, the ID that the newest version must have; 0: there must be none
}

// prepared is an upload that is cut into chunks.
type prepared struct {
	Upload
	version Version
	chunks  []string
}

// Put stores a version for each upload that differs from the newest version of its reference, all
// or none. The audit record of each is durable before; by may be nil for a topic's changes.
//
// A large upload takes several transactions. The first ones store only chunks, which no version
// names yet. The last one stores the chunks that are still missing together with the versions.
func (s *Store) Put(ctx context.Context, by *device.Audit, uploads ...Upload) error {
	return s.PutWith(ctx, by, uploads, func(map[string][]byte, map[string]string) ([]settings.Entry, error) { return nil, nil })
}

// PutWith is Put with a further change in the last transaction, so that an edit that is refused replaces no data.
// change gets the digests of the new versions by key.
func (s *Store) PutWith(ctx context.Context, by *device.Audit, uploads []Upload, change func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error)) error {
	list := make([]prepared, len(uploads))
	for i, u := range uploads {
		p := &list[i]
		p.Upload, p.chunks = u, u.Rows.Chunks()
		p.version = Version{Format: format, File: pipeline.BaseName(u.File), Topic: u.Topic, Registry: u.Registry, Rows: u.Rows.Len(), Bytes: len(u.Rows), Chunks: []string{}}
		for _, chunk := range p.chunks {
			p.version.Chunks = append(p.version.Chunks, pipeline.DigestOf(chunk))
		}
		p.version.Digest = pipeline.DigestOf(strings.Join(p.version.Chunks, ""))
	}
	encoded := map[string][]byte{}
	if err := s.encode(list, s.current(), func(key string) bool { return s.o.Settings.Get(key) != nil }, encoded); err != nil {
		return err
	}
	for done := false; !done; {
		err := s.o.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, err error) {
			entries, done, err = s.nextEntries(list, values, encoded, by)
			done = done || resource.RequestOf(ctx).DryRun // which stores no chunks, and so would never advance
			if err != nil || !done {
				return entries, err
			}
			digests := map[string]string{}
			for i := range list {
				if p := &list[i]; p.changes(s.Newest(p.Key)) {
					digests[p.Key] = p.version.Digest
				}
			}
			more, err := change(values, digests)
			return append(entries, more...), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// changes reports whether the upload is a new version after the newest one, which may be nil.
func (p *prepared) changes(newest *Version) bool {
	switch {
	case newest == nil || newest.Topic != p.Topic || newest.Registry != p.Registry:
		return true
	case p.Configured:
		return newest.Configured != p.version.Digest
	}
	return newest.Digest != p.version.Digest
}

// encode compresses the chunks of new versions that are neither stored nor in encoded.
func (s *Store) encode(list []prepared, c catalog, stored func(key string) bool, encoded map[string][]byte) (err error) {
	for i := range list {
		p := &list[i]
		for at, digest := range p.version.Chunks {
			if key := chunkPrefix + digest; p.changes(c.newest(p.Key)) && encoded[key] == nil && !stored(key) {
				if encoded[key], err = encodeChunk(p.chunks[at]); err != nil {
					return fmt.Errorf("cannot compress the reference data '%s': %w", p.Key, err)
				}
			}
		}
	}
	return nil
}

// nextEntries returns the settings of the next transaction of Put, and whether it is the last.
func (s *Store) nextEntries(list []prepared, values, encoded map[string][]byte, by *device.Audit) (entries []settings.Entry, last bool, err error) {
	c := s.catalogOf(values)
	if err := s.encode(list, c, func(key string) bool { return values[key] != nil }, encoded); err != nil {
		return nil, false, err
	}
	var versions []settings.Entry
	stored, batch, full := storedBytes(values), 0, false
	planned := map[string]bool{}
	for i := range list {
		p := &list[i]
		if !p.changes(c.newest(p.Key)) {
			continue
		}
		entry, err := s.versionEntry(p, c[p.Key], by)
		if err != nil {
			return nil, false, err
		}
		versions = append(versions, entry)
		for _, digest := range p.version.Chunks {
			key := chunkPrefix + digest
			if values[key] != nil || planned[key] {
				continue
			}
			if stored += len(encoded[key]); stored > s.budget {
				return nil, false, fmt.Errorf("%w: with the new version of %s, all versions of all references would take more than %d MiB when compressed; %s", ErrFull, p.Key, s.budget>>20, whenFreed)
			}
			if planned[key], full = true, full || batch > batchBytes; !full {
				entries, batch = append(entries, settings.Entry{Key: key, Value: encoded[key]}), batch+len(encoded[key])
			}
		}
	}
	if full {
		return entries, false, nil
	}
	return append(entries, versions...), true, nil
}

const whenFreed = "old versions are deleted when no open window or suspended pipeline needs them, so try again later"

// versionEntry returns the setting that adds an upload to the versions of its reference.
func (s *Store) versionEntry(p *prepared, before []*Version, by *device.Audit) (settings.Entry, error) {
	var newest Version
	if len(before) > 0 {
		newest = *before[len(before)-1]
	}
	switch {
	case p.after != nil && *p.after != newest.ID:
		return settings.Entry{}, errOutdated
	case len(before) >= MaxVersions:
		return settings.Entry{}, fmt.Errorf("%w: %s has %d versions; %s", ErrFull, p.Key, len(before), whenFreed)
	}
	v := p.version
	v.Created = s.o.Now().UTC()
	v.ID, v.Number, v.Configured = max(newest.ID+1, uint64(max(0, v.Created.UnixMilli()))), newest.Number+1, newest.Configured
	if p.Configured {
		v.Configured = v.Digest
	}
	value, err := json.Marshal(&v)
	entry := settings.Entry{Key: versionKey(p.Key, v.ID), Value: value}
	if name, reference := pipeline.SplitReferenceKey(p.Key); by != nil {
		entry.Audit = &device.SettingChange{Setting: versionPrefix + p.Key, Action: "change", Object: "pipelines/" + name + "/references/" + reference, Audit: *by}
	}
	return entry, err
}

// storedBytes returns the size of the chunks among some settings.
func storedBytes(values map[string][]byte) (n int) {
	for key, value := range values {
		if strings.HasPrefix(key, chunkPrefix) {
			n += len(value)
		}
	}
	return n
}
