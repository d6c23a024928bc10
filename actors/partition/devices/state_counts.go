package devices

import (
	"strings"

	"github.com/gemello/gemello/device"
)

// StateCounts counts the objects that users know among the records of the state topic.
type StateCounts struct {
	Devices             int64 `json:"devices"`
	Modules             int64 `json:"modules"`
	Commands            int64 `json:"commands"`
	Feedback            int64 `json:"feedback"`
	UploadNotifications int64 `json:"uploadNotifications"`
	Jobs                int64 `json:"jobs"`
	Campaigns           int64 `json:"campaigns"`
	Enrollments         int64 `json:"enrollments"`
	Registrations       int64 `json:"registrations"`
}

// Add counts the record with the given key.
func (c *StateCounts) Add(key string) {
	switch {
	case isEntityKey(key) && device.ParseKey(key).Module == "":
		c.Devices++
	case isEntityKey(key):
		c.Modules++
	case isContentKey(key):
		c.Commands++
	case isNoticeKey(key, 'f'):
		c.Feedback++
	case isNoticeKey(key, 'n'):
		c.UploadNotifications++
	case strings.HasPrefix(key, "/"+nameJob):
		c.Jobs++
	case strings.HasPrefix(key, "/"+nameCampaign):
		c.Campaigns++
	case strings.HasPrefix(key, "/"+nameEnrollment):
		c.Enrollments++
	case strings.HasPrefix(key, "/"+nameRegistration):
		c.Registrations++
	}
}
