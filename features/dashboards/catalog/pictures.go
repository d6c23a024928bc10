package catalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"image/jpeg"
	"image/png"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// The limits of pictures. Every node keeps all settings in memory, and a setting is one record of the log.
const (
	MaxPictureBytes = 512 << 10
	maxPictures     = 50
	maxPictureSide  = 4096 // pixels
)

const pictureVersion = 1

// The markers before and after the pixels of a JPEG file.
const jpegScan, jpegEnd = "\xff\xda", "\xff\xd9"

// Picture is the background of a map.
type Picture struct {
	// Data is a PNG or JPEG file. Formats that can hold a script, such as SVG, are refused.
	Data []byte `json:"data"`
}

type storedPicture struct {
	Version int `json:"version"`
	Picture
}

// Check returns an error unless a map can show the picture.
func (p Picture) Check() error {
	size, err := png.DecodeConfig(bytes.NewReader(p.Data))
	// Decoding the pixels could take 128 MiB, so the marker of the end stands for a complete file.
	complete := bytes.Contains(p.Data, []byte("\x00\x00\x00\x00IEND"))
	if err != nil {
		complete = bytes.LastIndex(p.Data, []byte(jpegEnd)) > bytes.Index(p.Data, []byte(jpegScan))
		size, err = jpeg.DecodeConfig(bytes.NewReader(p.Data))
	}
	switch {
	case err != nil:
		return fmt.Errorf("the picture is not a PNG or JPEG file; convert it to one of these formats%.0w", device.ErrArgument)
	case len(p.Data) > MaxPictureBytes || max(size.Width, size.Height) > maxPictureSide:
		return fmt.Errorf("a picture can have at most %d KiB, and %d pixels on each side; make it smaller, or upload it in the console, which does that for you%.0w",
			MaxPictureBytes>>10, maxPictureSide, device.ErrArgument)
	case !complete:
		return fmt.Errorf("the picture's file is incomplete; save or copy the file again%.0w", device.ErrArgument)
	}
	return nil
}

// Shows reports whether a dashboard has a map with a picture.
func Shows(d *definition.Dashboard, picture string) bool {
	return slices.ContainsFunc(d.Panels, func(p definition.Panel) bool { return p.Picture == picture })
}

// NoPicture returns the error for a picture that does not exist, or that the user may not see.
func NoPicture(dashboard, name string) error {
	return fmt.Errorf("the dashboard %.64q has no picture %.64q; upload it in the panel editor, or with 'gemello dashboard upload'%.0w", dashboard, name, device.ErrNoObject)
}

func pictureKey(dashboard, name string) string {
	return settings.DashboardPicture + dashboard + "/" + name
}

// Picture returns this node's copy of a picture.
func (c *Catalog) Picture(dashboard, name string) (Picture, error) {
	key := pictureKey(dashboard, name)
	values, _ := c.settings.WithPrefix(key)
	if values[key] == nil {
		return Picture{}, NoPicture(dashboard, name)
	}
	var stored storedPicture
	if err := json.Unmarshal(values[key], &stored); err != nil || stored.Version != pictureVersion {
		return Picture{}, fmt.Errorf("%w: this version of gemello cannot read the picture %s; upgrade the node, or upload the picture again", rest.ErrConflict, name)
	}
	return stored.Picture, nil
}

// PutPicture stores a picture of a dashboard, and deletes the dashboard's other pictures that no panel shows.
// Saving the dashboard cannot delete those, because the user may undo the removal of a panel.
func (c *Catalog) PutPicture(ctx context.Context, dashboard, name string, p Picture, by device.Audit) error {
	if err := cmp.Or(definition.CheckPictureName(name), p.Check()); err != nil {
		return err
	}
	key, value := pictureKey(dashboard, name), rest.Marshal(storedPicture{pictureVersion, p})
	return c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		var old *resource.Resource
		if values[key] != nil {
			old = &resource.Resource{ETag: resource.Sum(values[key])}
		}
		e, stale := entryIn(values, dashboard), resource.RequestOf(ctx).Check(resource.Ref{Kind: "picture", Name: name}, old)
		switch {
		case e == nil:
			return nil, NotFound(dashboard)
		case e.Err != nil || stale != nil:
			return nil, cmp.Or(e.Err, stale)
		case bytes.Equal(values[key], value):
			return nil, nil
		}
		kept, deletions := sortOutPictures(values, func(owner, picture string) bool {
			// A release without pictures leaves them behind when it deletes their dashboard.
			return values[settings.Dashboard+owner] == nil || owner == dashboard && picture != name && !Shows(&e.Dashboard, picture)
		})
		if values[key] == nil && kept >= maxPictures {
			return nil, fmt.Errorf("%w: the hub already has %d pictures, which is the limit; delete a dashboard that has a picture", rest.ErrConflict, maxPictures)
		}
		audit := &device.SettingChange{Setting: key, Action: "upload", Object: "dashboards/" + dashboard + "/pictures/" + name, Audit: by}
		return append(deletions, settings.Entry{Key: key, Value: value, Audit: audit}), nil
	})
}

// sortOutPictures returns the entries that delete the unwanted pictures, and counts the others.
func sortOutPictures(values map[string][]byte, unwanted func(dashboard, name string) bool) (kept int, deletions []settings.Entry) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		path, isPicture := strings.CutPrefix(key, settings.DashboardPicture)
		if dashboard, name, _ := strings.Cut(path, "/"); isPicture && unwanted(dashboard, name) {
			deletions = append(deletions, settings.Entry{Key: key})
		} else if isPicture {
			kept++
		}
	}
	return kept, deletions
}
