package devices

// ThermostatActor is the code of examples/actors/thermostat.js, which "bench action" runs.
const ThermostatActor = `/* exported onMessage */

const DEFAULT_TARGET = 21;
const HYSTERESIS = 0.5;

/**
 * Switches the heating on below the target temperature, and off above it. Near the target, the
 * heating stays as it is, so that a noisy sensor does not wear out the relay.
 * @param {Actor<{ heating: boolean }>} self
 * @param {Row} row
 */
function onMessage(self, row) {
  const temperature = parseFloat(row.temperature);
  const difference = temperature - parseFloat(row.target ?? DEFAULT_TARGET);
  if (!Number.isFinite(difference)) return;
  if (Math.abs(difference) <= HYSTERESIS && 'heating' in self.state) return;

  const heating = difference < 0;
  if (heating === self.state.heating) return;
  self.state.heating = heating;
  self.emit({ deviceId: self.key, heating, temperature });
}
`
