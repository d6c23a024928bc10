description: Household electricity meters, which store their readings while they are offline.
devices: STARTSWITH(deviceId, 'meter-')
fields:
  energy: {type: number, unit: kWh, min: 0, stale_after: 2d}
drivers:
  # The older model sends watt-hours in a string, and its local time.
  - when: wh IS NOT NULL
    time: clock
    zone: Europe/Brussels
    select: {energy: wh / 1000}
  - each: readings
    time: ts
    select: {energy: register}
