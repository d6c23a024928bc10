package cmdtest

// The key and the thumbprint of devices whose credentials a test must know.
const (
	MovedKey   = "a2V5IG9mIGEgZGV2aWNlIHRoYXQgbW92ZXMhISEhISE="
	MovedPrint = "0123456789ABCDEF0123456789ABCDEF01234567"
)

const ExampleDashboard = "../../../examples/dashboards/climate.yaml"
