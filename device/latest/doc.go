// Package latest keeps the newest value of each field of a device's JSON messages.
//
// [Values] are the fields of one device or module, in a compact form that is used both in memory
// and on disk. A [Merger] applies a message to them.
//
// Rules:
//
//   - A message is an object, an array of objects, or several objects in a row, which are applied in
//     order. A message that is not valid JSON changes nothing. The devices core then tries again
//     with null in place of each bare nan or inf.
//   - A field is a path to a number, string, boolean, null or array. Names are case-sensitive, and
//     values keep their text.
//   - A message leaves alone the fields that it does not name. A value replaces the fields below its
//     path, and an object with a field replaces a value at the object's path.
//   - The readings of a device that has a type count at their own times, and never replace a newer value.
//     But a time after the arrival counts as the arrival, and a reading from the last two seconds before its
//     arrival replaces whatever has arrived earlier. Both exceptions need a reading that marks its fields.
//   - A field of a type has one name. Its value replaces the values whose names differ only in case, and
//     they replace it in turn. A lookup finds it by any spelling, unless another field has that spelling.
//   - A field is unfit from a reading that says so until a good value that is at least as new. The last
//     good value stays. A message without readings ends that state for all fields, because the sender
//     has lost its type.
//   - If bare values on two MQTT topics have the same name, each is also a field that is named like its topic.
//   - At the limits, a new field displaces the field that was updated least recently. The fields of
//     one message never displace each other.
//
// The result depends only on the messages and their times. Replicas and replays compute the values
// again, so a change of the rules needs an upgrade gate. Whether a value is stale depends on the time and
// on the device's present type, so only a reader decides that: see [Values.State].
package latest
