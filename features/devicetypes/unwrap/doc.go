// Package unwrap takes the events of a driver out of what surrounds them. [ParseUplink] finds the frame in a
// message of a LoRaWAN network server. A [Batch] makes events of an array's elements, and of names and values in
// pairs. The package is pure, and limits the number and size of events.
package unwrap
