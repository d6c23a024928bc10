description: A machine that reports its energy use every 15 minutes
devices: tags.kind = 'machine'
fields:
  kWh: {type: number, unit: kWh, label: Energy in 15 minutes, min: 0, max: 500, stale_after: 1h}
  powerFactor: {type: number, unit: "%", min: 0, max: 100}
drivers:
  # A gateway's backlog can be older than the twin, so a member identifies the old firmware.
  - when: wh IS NOT NULL
    time: ts
    select: {kWh: wh / 1000, powerFactor: pf}
  - time: ts
    select: {powerFactor: pf}
