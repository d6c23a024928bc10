// Package provisioning serves enrollments, groups, registrations and linked hubs over HTTP: as the
// service API of Azure's Device Provisioning Service (azure-iot-wire 10.6), and as routes of the admin
// API. Devices do not register here; see ingest.Registrar.
package provisioning
