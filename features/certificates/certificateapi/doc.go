// Package certificateapi has the admin API's routes for the CA for devices and its certificates, and
// the types of their JSON. api/openapi/certificates.json describes the routes.
//
// Only admins change anything here. A user who is limited to some devices can list the certificates
// of those devices, but cannot see the CAs, because their counts cover all devices.
package certificateapi
