package manifest

// Sender is the device that sent the most bytes of some files. It is zero for the files of a topic.
type Sender struct {
	Device  string `json:"device"`
	Percent int64  `json:"percent"`
}

// TopSender estimates the sender of several files. It returns zero if no device has one percent. Each
// file names only one device, so the percentage can be too low.
func TopSender(files []File) Sender {
	var top string
	var total int64
	weights := map[string]int64{}
	for i := range files {
		f := &files[i]
		total += f.Bytes
		if weights[f.Top.Device] += f.Top.Percent * f.Bytes; weights[f.Top.Device] > weights[top] {
			top = f.Top.Device
		}
	}
	if total == 0 || weights[top] < total {
		return Sender{}
	}
	return Sender{top, weights[top] / total}
}
