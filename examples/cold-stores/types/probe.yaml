description: A temperature probe in a cold room. The older model sends Fahrenheit in a string.
devices: tags.kind = 'probe'
fields:
  # A probe with a broken wire sends -127, which is below min.
  temperature: {type: number, unit: °C, min: -50, max: 60, stale_after: 30m}
  battery: {type: number, unit: "%"}
drivers:
  - when: tempF IS NOT NULL
    time: ts
    select: {temperature: "ROUND((tempF - 32) / 1.8, 2)"}
  - time: ts
    select: {temperature: tempC}
