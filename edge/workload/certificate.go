package workload

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/allow"
	"github.com/gemello/gemello/internal/pki"
)

// Certificates says who signs the server certificates of modules.
//
// Azure signs any name with the CA that devices trust, so every module there can pose as the gateway.
// Here a separate CA, which only modules trust, signs the names that belong to nobody else. A module
// gets a certificate for the gateway's names only if the gateway's configuration allows that.
type Certificates struct {
	Modules      *pki.Issuer
	Gateway      func() (pki.Issued, error) // issues a certificate for GatewayNames
	GatewayNames []string                   // modules connect to the first name
	HubName      string
	Allow        allow.List
}

// hostName excludes wildcards and a final dot, with which a name could stand for a reserved name.
var hostName = regexp.MustCompile(`^[\w-]+(\.[\w-]+)*$`)

const maxHostName = 253

// trustBundle returns the CAs of the gateway and of its modules. The bundle of a publicly trusted
// gateway stays empty, because SDKs use a bundle instead of the system's CAs.
func (s *Server) trustBundle() (int, any) {
	bundle := string(s.o.TrustBundle())
	if bundle != "" {
		ca, err := s.o.Certificates.Modules.CA()
		if err != nil { // a full disk must not keep the module from reaching the gateway
			s.o.Logger.Warn("cannot add the CA of the modules to a trust bundle; the module can reach the gateway, but may not trust the certificates of other modules", "err", err)
		}
		bundle += string(ca)
	}
	return http.StatusOK, map[string]string{"certificate": bundle}
}

// serverCertificate issues a certificate for the requested name and the module's name. Like Azure, it
// ignores the requested expiration.
func (s *Server) serverCertificate(from caller, body []byte) (int, any) {
	var request struct{ CommonName string }
	err := json.Unmarshal(body, &request)
	name, c := request.CommonName, &s.o.Certificates
	if err != nil || len(name) > maxHostName || !hostName.MatchString(name) && net.ParseIP(name) == nil {
		return failure(http.StatusBadRequest, "the body must be a JSON object whose commonName is an IP address, or a host name without a wildcard")
	}
	if hasHost(c.GatewayNames, name) && c.Allow.Permits(allow.GatewayCertificate, from.module) {
		return certificateResponse(c.Gateway())
	}
	if hasHost(c.GatewayNames, name) && !c.meansCaller(name) {
		entry := allow.GatewayCertificate + ":" + from.module
		return failure(http.StatusForbidden, "a certificate for %s would let the module pose as the gateway; request another name, or add %s to edge.allow on the gateway", name, entry)
	}
	reserved, err := s.reservedNames(from.module)
	if err != nil {
		return certificateResponse(pki.Issued{}, err)
	}
	if hasHost(reserved, name) {
		return failure(http.StatusForbidden, "%s is the name of the hub or of another module; request another name", name)
	}
	names := []string{name}
	if !hasHost(names, from.module) && !hasHost(reserved, from.module) {
		names = append(names, from.module)
	}
	return certificateResponse(c.Modules.Issue(names))
}

// meansCaller reports whether a name is localhost, and modules reach the gateway by another name.
// A certificate for localhost from the modules' CA then cannot pass for the gateway's certificate:
// devices do not trust that CA, and modules verify the other name.
func (c *Certificates) meansCaller(name string) bool {
	return strings.EqualFold(name, "localhost") && len(c.GatewayNames) > 0 && !hasHost(c.GatewayNames[:1], name)
}

// reservedNames returns the names that belong to others than the module. It lists the directories of
// the sockets, because Keep and Close hold the server's lock while they wait for requests.
func (s *Server) reservedNames(module string) ([]string, error) {
	names := append([]string{s.o.Certificates.HubName, "edgeHub", "edgeAgent"}, s.o.Certificates.GatewayNames...)
	names = slices.DeleteFunc(names, s.o.Certificates.meansCaller)
	entries, err := os.ReadDir(s.o.Dir)
	for _, e := range entries {
		if e.Name() != module {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// hasHost reports whether a list has a host name or an IP address in any spelling.
func hasHost(list []string, host string) bool {
	ip := net.ParseIP(host)
	return slices.ContainsFunc(list, func(other string) bool {
		return strings.EqualFold(strings.TrimSuffix(other, "."), host) || ip != nil && ip.Equal(net.ParseIP(other))
	})
}

func certificateResponse(issued pki.Issued, err error) (int, any) {
	if err != nil {
		return failure(http.StatusInternalServerError, "cannot issue the certificate: %v", err)
	}
	return http.StatusCreated, map[string]any{
		"privateKey":  map[string]string{"type": "key", "bytes": string(issued.Key)},
		"certificate": string(issued.Chain),
		"expiration":  issued.NotAfter.UTC().Format(time.RFC3339),
	}
}
