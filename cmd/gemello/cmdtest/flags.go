package cmdtest

import "flag"

// The flags of the tests are declared here, so that all packages of commands can share one test binary.
var (
	Update      = flag.Bool("update", false, "rewrite golden files")
	AfterWrites = flag.Int("after-writes", 40, "writes of each of the eight writers whose reads must not be older")
	BlobDevices = flag.Int("blob-devices", 9000, "devices that are imported from a blob and exported to one, the node being killed in each")
	ReadyKills  = flag.Int("ready-kills", 3, "how often the node is killed before its first calls are looked at")
)
