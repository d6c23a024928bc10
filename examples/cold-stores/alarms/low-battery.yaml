description: Replace the sensor's battery.
when: battery < 15
severity: minor
timestamp_by: $time
