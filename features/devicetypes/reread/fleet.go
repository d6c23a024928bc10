package reread

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
)

// Fleet is the part of the registry that a service uses.
type Fleet interface {
	Partitions() int32
	Twin(context.Context, device.Ref) (device.Document, error)
	TwinsChangedSince(ctx context.Context, p int32, position int64) (registry.ChangedTwins, error)
	Documents(ctx context.Context, p int32, after device.Ref, limit int) ([]device.Document, error)
	Remains(context.Context, device.Ref) ([]byte, error)
	Latest(context.Context, device.Ref) (latest.Report, error)
	CorrectLatest(context.Context, device.Ref, *latest.Correction) error
}

func isMissing(err error) bool {
	return errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound)
}

func (s *Service) eachDocument(ctx context.Context, p int32, visit func(*device.Document)) error {
	var after device.Ref
	for {
		docs, err := s.Fleet.Documents(ctx, p, after, 200)
		if err != nil || len(docs) == 0 {
			return err
		}
		for i := range docs {
			visit(&docs[i])
		}
		after = docs[len(docs)-1].Identity.Ref()
	}
}

// membersOf returns the sorted device IDs of a type's senders.
func (s *Service) membersOf(ctx context.Context, types *catalog.Set, name string) (ids []string, _ error) {
	for p := range s.Fleet.Partitions() {
		err := s.eachDocument(ctx, p, func(doc *device.Document) {
			if t := types.Of(doc.Identity.DeviceID, &doc.Twin); t != nil && t.Name == name {
				ids = append(ids, strings.Clone(doc.Identity.DeviceID))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
