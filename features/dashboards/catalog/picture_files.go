package catalog

import (
	"bytes"
	"strings"
	"sync"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/resource"
)

// pictureFiles remembers the pictures of the last list of resources, so that the next list hashes only the
// changed pictures. It holds at most maxPictures values, which it shares with the settings.
type pictureFiles struct {
	mu   sync.Mutex
	last map[string]describedPicture
}

type describedPicture struct {
	value []byte // the stored form
	file  resource.File
}

// describe returns the files of the stored pictures, by the keys of their settings. The caller must not
// change the result.
func (p *pictureFiles) describe(values map[string][]byte) map[string]describedPicture {
	p.mu.Lock()
	defer p.mu.Unlock()

	pictures := make(map[string]describedPicture, len(values))
	for key, value := range values {
		picture, known := p.last[key]
		if !known || !bytes.Equal(picture.value, value) {
			dashboard, name, _ := strings.Cut(strings.TrimPrefix(key, settings.DashboardPicture), "/")
			picture.file = pictureFile(dashboard, name, value)
		}
		picture.value = value
		pictures[key] = picture
	}

	p.last = pictures
	return pictures
}
