package hawkbit

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Handles reports whether a request's path begins with /TENANT/controller/v1/DEVICE.
//
// Any first segment is a tenant. No route of the service API or of provisioning has "v1" as its third
// segment, so a device or an enrollment named "controller" keeps all its routes. A blob's path can have
// this form, so the caller must check for a signed blob request first.
func Handles(r *http.Request) bool { return isDDI(device.PathSegments(r.URL.EscapedPath())) }

func isDDI(p []string) bool {
	return len(p) >= 4 && p[0] != "" && p[1] == "controller" && p[2] == "v1"
}

// The resources below a device's path. A poll's links have the same names.
const (
	deploymentBase = "deploymentBase"
	cancelAction   = "cancelAction"
	configData     = "configData"
)

// operation is one kind of request.
type operation struct {
	name   string // in the metrics
	method string
	class  class
	handle func(*exchange) error // nil if the path is unknown
}

// route is a parsed path.
type route struct {
	operation
	tenant    string // as it was sent
	deviceID  string
	literalID string // the device ID as it was sent
	offerID   int64  // 0 if the path has no valid offer ID
	file      string
	resource  string // the path after the device ID, with offerID in place of the ID that was sent
}

// parseRoute reads an escaped path.
func parseRoute(escaped string) route {
	r := route{operation: operation{name: "unknown"}}
	p := device.PathSegments(escaped)
	if !isDDI(p) {
		return r
	}
	r.tenant, r.deviceID, r.literalID = p[0], ingest.Unescape(p[3]), p[3]
	p = p[4:]
	if len(p) >= 2 {
		if id, err := strconv.ParseUint(p[1], 10, 31); err == nil {
			r.offerID = int64(id)
		}
		p[1] = strconv.FormatInt(r.offerID, 10)
	}
	if len(p) > 0 {
		r.resource = "/" + strings.Join(p, "/")
	}
	switch {
	case len(p) == 0:
		r.operation = operation{"poll", http.MethodGet, reads, (*exchange).poll}
	case len(p) == 1 && p[0] == configData:
		r.operation = operation{"config_data", http.MethodPut, reports, (*exchange).putAttributes}
	case len(p) == 2 && p[0] == deploymentBase:
		r.operation = operation{"deployment", http.MethodGet, reads, (*exchange).getDeployment}
	case len(p) == 2 && p[0] == cancelAction:
		r.operation = operation{"cancel", http.MethodGet, reads, (*exchange).getCancel}
	case len(p) == 3 && p[0] == deploymentBase && p[2] == "feedback":
		r.operation = operation{"feedback", http.MethodPost, reports, (*exchange).postFeedback}
	case len(p) == 3 && p[0] == cancelAction && p[2] == "feedback":
		r.operation = operation{"cancel_feedback", http.MethodPost, reports, (*exchange).postCancelFeedback}
	case len(p) == 4 && p[0] == "softwaremodules" && p[2] == "artifacts":
		r.operation = operation{"download", http.MethodGet, download, (*exchange).download}
		r.file = ingest.Unescape(p[3])
	}
	return r
}
