// Package provisioning answers devices that ask for their hub. It implements ingest.Registrar, the
// device side of Azure's Device Provisioning Service (azure-iot-wire 10).
//
// A request passes through these packages:
//
//  1. attest finds the enrollment that the device's key, certificate or TPM proves.
//  2. allocation chooses a hub, and the [Registrar] records the open attempt in the catalog.
//  3. assign creates the device on that hub, or moves the device there, and records the outcome.
//
// If the request has a CSR, the Registrar then gets the device's certificate from the hub's CA.
//
// Package catalog stores enrollments and registrations, and package hubs reaches the registries of
// the own hub and of linked hubs. Package provisioningapi has the routes of the admin API and the
// service API, and package enrollments is the command line's client of those routes. [Feature]
// connects the service to a node.
//
// These parts lie outside this folder:
//
//   - [github.com/gemello/gemello/device/enrollment] has the records and their rules.
//   - [github.com/gemello/gemello/actors/partition/devices] stores the records (provisioning.go).
//   - [github.com/gemello/gemello/ingest/mqtt] takes registrations over MQTT (applicant.go).
//   - [github.com/gemello/gemello/ingest/https] takes registrations over HTTPS (registration.go).
//   - [github.com/gemello/gemello/ingest/amqp/registration] takes registrations over AMQP.
//   - [github.com/gemello/gemello/features/provisioning/est] takes registrations and renewals over EST.
package provisioning
