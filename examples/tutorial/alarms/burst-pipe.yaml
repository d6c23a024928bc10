when: liters > 500
severity: critical
timestamp_by: $time   # an old reading that arrives late cannot clear the alarm
