package rest

import (
	"net/http"
	"strings"
)

// operation is a row of the protocol.
type operation struct {
	name    string // label of the metrics
	letters string // any of which a signature must permit
	kind    string // what an account's signature must be for
	account bool   // a signature for one container is not enough
	do      func(*exchange) error
}

// operation finds what a request asks for.
func (x *exchange) operation() (operation, error) {
	q := x.r.URL.Query()
	comp, restype := strings.ToLower(q.Get("comp")), strings.ToLower(q.Get("restype"))
	var rows map[string]operation
	switch {
	case restype == "account": // asked by clients of a container or a blob, too
		rows = map[string]operation{
			"GET properties":  {"account", "rwcdl", "", false, (*exchange).account},
			"HEAD properties": {"account", "rwcdl", "", false, (*exchange).account},
		}
	case x.target.container == "":
		rows = map[string]operation{
			"POST batch":     {"batch", "wd", "", true, inTurn((*exchange).batch)},
			"GET list":       {"list_containers", "l", "s", true, (*exchange).listContainers},
			"GET properties": {"account", "r", "s", true, (*exchange).account},
		}
	case restype == "container" && len(x.target.blobs) == 0:
		rows = map[string]operation{
			"PUT ":       {"create_container", "cw", "c", true, (*exchange).createContainer},
			"GET ":       {"get_container", "rl", "c", false, (*exchange).container},
			"HEAD ":      {"get_container", "rl", "c", false, (*exchange).container},
			"DELETE ":    {"delete_container", "d", "c", true, (*exchange).deleteContainer},
			"GET list":   {"list_blobs", "l", "c", false, (*exchange).listBlobs},
			"PUT lease":  {"lease_container", "w", "c", true, (*exchange).leaseContainer},
			"POST batch": {"batch", "wd", "", false, inTurn((*exchange).batch)},
			"GET acl":    {"get_container_acl", "rl", "c", true, (*exchange).containerACL},
		}
	case len(x.target.blobs) > 0:
		rows = map[string]operation{
			"PUT ":           {"put_blob", "cw", "o", false, (*exchange).putBlob},
			"PUT block":      {"put_block", "cw", "o", false, (*exchange).putBlock},
			"PUT blocklist":  {"put_block_list", "cw", "o", false, inTurn((*exchange).putBlockList)},
			"PUT metadata":   {"set_metadata", "w", "o", false, inTurn((*exchange).setMetadata)},
			"PUT properties": {"set_properties", "w", "o", false, inTurn((*exchange).setHeaders)},
			"GET ":           {"get_blob", "r", "o", false, (*exchange).getBlob},
			"HEAD ":          {"get_properties", "r", "o", false, (*exchange).headBlob},
			"GET metadata":   {"get_properties", "r", "o", false, (*exchange).headBlob},
			"HEAD metadata":  {"get_properties", "r", "o", false, (*exchange).headBlob},
			"GET blocklist":  {"get_block_list", "r", "o", false, inTurn((*exchange).getBlockList)},
			"DELETE ":        {"delete_blob", "d", "o", false, (*exchange).deleteBlob},
			"PUT lease":      {"lease_blob", "wd", "o", false, (*exchange).leaseBlob},
			"PUT copy":       {"abort_copy", "w", "o", false, (*exchange).abortCopy},
		}
		if x.r.Header.Get(copySourceHeader) != "" {
			rows["PUT "] = operation{"copy_blob", "cw", "o", false, inTurn((*exchange).copyBlob)}
			rows["PUT block"] = operation{"put_block_from_url", "cw", "o", false, inTurn((*exchange).putBlockFromURL)}
			if x.r.Header.Get("x-ms-blob-type") != "" {
				rows["PUT "] = operation{"put_blob_from_url", "cw", "o", false, inTurn((*exchange).putBlobFromURL)}
			}
		}
	}
	op, ok := rows[x.r.Method+" "+comp]
	if !ok || q.Has("snapshot") || q.Has("versionid") {
		return operation{name: "unknown"}, &failure{http.StatusNotImplemented, "NotImplemented", "the hub's blob storage does not support this operation"}
	}
	return op, nil
}
