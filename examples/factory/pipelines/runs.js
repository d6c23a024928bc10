/* exported onMessage */

const IDLE_KWH = 20;
const MINUTES_PER_READING = 15;

/**
 * Writes the length and energy of a production run when the machine becomes idle.
 * @param {Actor<{ newest: number, minutes: number, kWh: number }>} self
 * @param {Row} row
 */
function onMessage(self, row) {
  const { newest = 0, minutes = 0, kWh = 0 } = self.state;
  const time = row.$time.getTime();
  // A machine sends its readings in order, so a reading that is not newer is a repeat.
  if (row.kWh == null || time <= newest) return;
  if (row.kWh > IDLE_KWH) {
    self.state = { newest: time, minutes: minutes + MINUTES_PER_READING, kWh: kWh + row.kWh };
    return;
  }
  if (minutes > 0) self.emit({ deviceId: self.key, ended: new Date(newest), minutes, kWh });
  self.state = { newest: time };
}
