// Package document converts enrollments and registrations to and from the JSON objects of Azure's
// Device Provisioning Service (azure-iot-wire 10.6). The service API, the admin API, the commands,
// the allocation webhook and the responses to devices all use these objects.
package document
