# Each minute, another of the demo's devices raises and clears this alarm.
name: damp
description: The air is too humid. Look for an open window or a water leak.
# A high humidity is normal in a freezer.
when: humidity > 85 AND COALESCE(temperature, 0) > -15
clear: humidity < 80
for: 5s
severity: major
