package barevalue

import "testing"

func TestRecordsAreToldFromValues(t *testing.T) {
	for payload, want := range map[string]bool{
		"cpu,host=a idle=99.5,cores=4i 1709546400000000000\n": true,
		`disk,path=my\ disk free=4u`:                          true,
		`system uptime="1 day"`:                               true,
		"door open=T":                                         true,
		"time,power\n1,2":                                     true,
		"21.5\r\n":                                            false,
		"255,0,0":                                             false,
		"mode=eco":                                            false,
		"set mode=fast":                                       false,
		"Living room":                                         false,
	} {
		if got := IsRecords([]byte(payload)); got != want {
			t.Errorf("%q: got %v, want %v", payload, got, want)
		}
	}
}
