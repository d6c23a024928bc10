devices: "tags.model = 'wm-1'"
fields:
  liters: {type: number, unit: L, min: 0}
drivers:
  - time: ts
    select: {liters: "pulses * 10"}
