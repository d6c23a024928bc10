package mqtttopic

import (
	"errors"
	"strings"
)

// CheckGeneric returns why the hub cannot send a message on a topic that the sender has chosen, or nil.
func CheckGeneric(topic string) error {
	switch err := CheckTopic(topic); {
	case err != nil:
		return err
	case IsAzure(topic):
		return errors.New("the topic follows the conventions of Azure IoT Hub, so only the hub and its device can use it")
	case strings.HasPrefix(topic, "$share/"), strings.HasPrefix(topic, "$SYS/"):
		return errors.New("topics that begin with $share/ or $SYS/ are reserved")
	}
	return nil
}
