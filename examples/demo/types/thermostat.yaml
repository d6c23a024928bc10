name: thermostat
description: The demo's thermostats. Firmware 1.3.0 sends Fahrenheit in a string.
devices: STARTSWITH(deviceId, 'demo-')
fields:
  temperature: {type: number, unit: °C, min: -40, max: 125}
  humidity: {type: number, unit: "%"}
  target: {type: number, unit: °C, label: Target temperature, min: 5, max: 35, write: desired.targetTemperature}
  fan: {type: boolean, label: Fan, write: desired.fan}
drivers:
  - when: tempF IS NOT NULL
    time: time
    select: {temperature: "ROUND((tempF - 32) / 1.8, 2)"}
  - time: time
