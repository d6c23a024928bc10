package device

// HeaderRefusalList is a header of requests in the device log. It names the list in which the core
// stores the reason if it refuses the request. Requests of earlier releases lack the header.
const HeaderRefusalList = "refusals"

// HeaderFailed is "true" in the record of a SettingChange that has Failed set.
const HeaderFailed = "failed"

// LoggedRequest identifies a request in a partition of the device log.
type LoggedRequest struct {
	Offset      int64
	RefusalList string // the value of HeaderRefusalList
}

// Verdict says whether the hub accepted a request. The zero value means that this is not known.
type Verdict struct {
	Known   bool
	Refused string // the reason; empty if the request was accepted
}
