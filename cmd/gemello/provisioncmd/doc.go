// Package provisioncmd has the commands that admit new devices: provisioning, enrollment,
// enrollment-group, registration, linked-hub and ca.
package provisioncmd
