package rows

// RejectionColumns returns the usual columns of the dead-letter topic, or of the topic of late
// records. docs/internals/formats/dead-letter.md describes them.
func RejectionColumns(late bool) []Column {
	columns := []Column{
		{"reason", Text}, {"detail", Text}, {"pipeline", Text},
		{"source", Text}, {"partition", Bigint}, {"offset", Bigint},
		{"key", Text}, {"arrivalTime", Timestamp},
	}
	if late {
		columns = append(columns, Column{"eventTime", Timestamp}, Column{"timestamp", Timestamp}, Column{"watermark", Timestamp})
	}
	return append(columns, Column{"payload", Text}, Column{"payloadSize", Bigint})
}
