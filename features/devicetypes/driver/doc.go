// Package driver turns the messages of a device type into readings.
//
// [Compile] makes an immutable [Type] of a definition. A [Reader] applies the type to one message at a time:
//
//  1. It chooses the first driver whose condition holds.
//  2. It decodes the payload into events, as a pipeline with the driver's payload settings does. Package
//     unwrap first takes the frame out of an uplink, and afterwards applies each and pairs.
//  3. For each event, it takes each field from a member or an expression, converts the value to the field's
//     type, and finds the time of measurement.
//  4. It writes the fields and the event's other members as one line of [device.Readings].
//  5. It sorts the lines by time.
//
// [Type.Write] goes the other way, and converts the value of a writable field to what the device expects.
//
// A reader never fails. Whatever it cannot use is a [device.DriverProblem], and a field without a usable value is left
// out of the reading. The package is pure: the caller supplies the time, the twin and the JavaScript engine.
package driver
