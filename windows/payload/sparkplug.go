package payload

// sparkplugDecoder converts the metrics of Sparkplug B to JSON.
type sparkplugDecoder struct{}

// convertSparkplug adds an event for each metric.
func (d *Decoder) convertSparkplug([]byte) *Error {
	return malformed("this build cannot read the format sparkplug")
}
